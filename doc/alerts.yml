# SPDX-License-Identifier: GPL-3.0-or-later
#
# Prometheus alerting rules for meshd. how-to/monitoring.md shows how to load them.
# critical: mail is deferred or at risk now. warning: it can wait until the morning.
groups:
- name: meshd
  rules:
  - alert: MeshdNotScraped
    expr: up{job="meshd"} == 0
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: 'The metrics of {{ $labels.instance }} cannot be read'
      description: 'Run there: systemctl status "meshd-web@*"'
  - alert: MeshdDown
    expr: meshd_up == 0
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: 'meshd on {{ $labels.instance }} does not answer'
      description: 'Mail goes on with the last lookup tables. Run there: meshctl doctor'
  - alert: MeshdDomainBroken
    expr: meshd_domain_state{state="broken"} == 1
    for: 15m
    labels: {severity: critical}
    annotations:
      summary: 'The mail path of {{ $labels.domain }} is broken'
      description: 'Run on {{ $labels.instance }}: meshctl why {{ $labels.domain }}'
  - alert: MeshdDomainUntested
    expr: meshd_domain_state{state="untested"} == 1
    for: 6h
    labels: {severity: warning}
    annotations:
      summary: 'Nothing proves that mail for {{ $labels.domain }} arrives'
      description: 'Run on {{ $labels.instance }}: meshctl check {{ $labels.domain }}'
  - alert: MeshdRelayBroken
    expr: meshd_relay_state{state="broken"} == 1
    for: 6h
    labels: {severity: warning}
    annotations:
      summary: 'No mail arrives through the relay {{ $labels.relay }}'
      description: 'Run on {{ $labels.instance }}: meshctl status'
  - alert: MeshdNoFriendConnected
    expr: meshd_friends_connected == 0 and meshd_friends > 0
    for: 15m
    labels: {severity: critical}
    annotations:
      summary: '{{ $labels.instance }} has no session with any friend'
      description: 'Is the VPN up? Run there: meshctl doctor'
  - alert: MeshdQueueOld
    expr: meshd_queue_oldest_age_seconds > 86400
    labels: {severity: warning}
    annotations:
      summary: 'Mail for {{ $labels.domain }} has been queued for more than a day'
      description: 'To see why, run on {{ $labels.instance }}: meshctl queue'
  - alert: MeshdQueueAboutToBounce
    expr: >
      meshd_queue_oldest_age_seconds > meshd_queue_lifetime_seconds - 3 * 86400 and meshd_queue_on_hold == 0
    labels: {severity: critical}
    annotations:
      summary: 'Mail for {{ $labels.domain }} bounces within three days'
      description: 'To keep it, run at the relay: meshctl config set queue_lifetime 100'
  - alert: MeshdSignaturesExpiring
    expr: meshd_signatures_remaining_seconds < 7 * 86400
    labels: {severity: critical}
    annotations:
      summary: 'The DNSSEC signatures of {{ $labels.pool }} expire within a week'
      description: 'Run on {{ $labels.instance }}: meshctl dnssec'
  # Every other warning of `meshctl status` that the operator should act on, also those of later versions.
  - alert: MeshdNeedsAction
    expr: meshd_warning_age_seconds{needs_action="true"}
    for: 30m
    labels: {severity: warning}
    annotations:
      summary: '{{ $labels.instance }} reports {{ $labels.code }}'
      description: 'To see what to do, run there: meshctl status'
