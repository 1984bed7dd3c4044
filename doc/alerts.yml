# SPDX-License-Identifier: GPL-3.0-or-later
#
# Prometheus alerting rules for `meshctl metrics`. meshctl(1) shows how to export the metrics.
groups:
- name: meshd
  rules:
  - alert: MeshdMetricsStale
    expr: time() - node_textfile_mtime_seconds{file=~".*/meshd.prom"} > 900
    annotations:
      summary: 'meshd on {{ $labels.instance }} has not answered for 15 minutes'
      description: 'The MTA goes on with its last lookup tables. Run there: meshctl doctor'
  - alert: MeshdDomainFailing
    expr: meshd_domain_healthy == 0
    for: 30m
    annotations:
      summary: 'The mail path of {{ $labels.domain }} is failing'
      description: 'Run on {{ $labels.instance }}: meshctl why {{ $labels.domain }}'
  - alert: MeshdNoFriendConnected
    expr: meshd_friends_connected == 0
    for: 15m
    annotations:
      summary: '{{ $labels.instance }} has no session with any friend'
      description: 'Is the VPN up? Run there: meshctl doctor'
  - alert: MeshdQueueOld
    expr: meshd_queued_oldest_age_seconds > 86400
    annotations:
      summary: 'Mail for a friend has been queued at {{ $labels.instance }} for a day'
      description: 'To see for whom and why, run there: meshctl queue'
  - alert: MeshdQuotaUsedUp
    expr: meshd_warnings{code=~"own_quota_used_up|friend_quota_used_up"} > 0
    for: 15m
    annotations:
      summary: 'A queue quota is used up, and new mail is deferred'
      description: 'Run on {{ $labels.instance }}: meshctl status'
  - alert: MeshdOpenRelayReported
    expr: meshd_warnings{code="open_relay_reported"} > 0
    annotations:
      summary: 'A friend reports that {{ $labels.instance }} is an open relay'
      description: 'Run there: meshctl status'
