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
      summary: 'Cannot scrape meshd metrics from {{ $labels.instance }}'
      description: 'On that host, run: systemctl status "meshd-web@*"'
  - alert: MeshdDown
    expr: meshd_up == 0
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: 'meshd on {{ $labels.instance }} is not responding'
      description: 'Mail keeps flowing on the last known routes. On that host, run: meshctl doctor'
  - alert: MeshdDomainBroken
    expr: meshd_domain_state{state="broken"} == 1 unless ignoring(state) meshd_domain_in_setup == 1
    for: 15m
    labels: {severity: critical}
    annotations:
      summary: 'Mail delivery to {{ $labels.domain }} is failing'
      description: 'On {{ $labels.instance }}, run: meshctl why {{ $labels.domain }}'
  # Catches the other reasons for CRITICAL in `meshctl status`, such as a relay whose Postfix is down.
  - alert: MeshdFailing
    expr: >
      meshd_state{state="failing"} unless ignoring(domain, state)
      (meshd_domain_state{state="broken"} == 1 unless ignoring(state) meshd_domain_in_setup == 1)
    for: 15m
    labels: {severity: critical}
    annotations:
      summary: '{{ $labels.instance }} has a critical problem'
      description: 'For the fix, run on that host: meshctl status'
  - alert: MeshdDomainUntested
    expr: meshd_domain_state{state="untested"} == 1
    for: 6h
    labels: {severity: warning}
    annotations:
      summary: 'Mail delivery to {{ $labels.domain }} has not been verified'
      description: 'On {{ $labels.instance }}, run: meshctl check {{ $labels.domain }}'
  - alert: MeshdRelayBroken
    expr: meshd_relay_state{state="broken"} == 1
    for: 6h
    labels: {severity: warning}
    annotations:
      summary: 'Mail is not arriving via relay {{ $labels.relay }}'
      description: 'On {{ $labels.instance }}, run: meshctl status'
  - alert: MeshdNoFriendConnected
    expr: meshd_friends_connected == 0 and meshd_friends > 0
    for: 15m
    labels: {severity: warning}
    annotations:
      summary: '{{ $labels.instance }} is not connected to any friend'
      description: 'The VPN may be down. On that host, run: meshctl doctor'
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
      summary: 'Mail for {{ $labels.domain }} will bounce within three days'
      description: 'To keep it queued, run on the relay: meshctl config set queue_lifetime 100'
  - alert: MeshdSignaturesExpiring
    expr: meshd_signatures_remaining_seconds < 7 * 86400
    labels: {severity: critical}
    annotations:
      summary: 'The DNSSEC signatures for {{ $labels.pool }} expire within a week'
      description: 'On {{ $labels.instance }}, run: meshctl dnssec'
  # Catches every actionable warning in `meshctl status`, including any added by later versions.
  - alert: MeshdNeedsAction
    expr: meshd_warning_age_seconds{needs_action="true"}
    for: 30m
    labels: {severity: warning}
    annotations:
      summary: '{{ $labels.instance }} reports {{ $labels.code }}'
      description: 'For the fix, run on that host: meshctl status'
