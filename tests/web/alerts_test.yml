# SPDX-License-Identifier: GPL-3.0-or-later
#
# For `promtool test rules`: each rule is silent at first, and then fires for exactly one series.
rule_files: [../../doc/alerts.yml]
tests:
- interval: 1m
  input_series:
  - series: 'up{job="meshd", instance="luz"}'
    values: 1x4 0x60
  - series: 'up{job="node", instance="luz"}'
    values: 0x60
  alert_rule_test:
  - {alertname: MeshdNotScraped, eval_time: 14m}
  - alertname: MeshdNotScraped
    eval_time: 16m
    exp_alerts:
    - exp_labels: {instance: luz, job: meshd, severity: warning}
      exp_annotations:
        summary: 'Cannot scrape meshd metrics from luz'
        description: 'On that host, run: systemctl status "meshd-web@*"'

- interval: 1m
  input_series:
  - series: 'meshd_up{instance="luz"}'
    values: 1x4 0x60
  alert_rule_test:
  - {alertname: MeshdDown, eval_time: 14m}
  - alertname: MeshdDown
    eval_time: 16m
    exp_alerts:
    - exp_labels: {instance: luz, severity: warning}
      exp_annotations:
        summary: 'meshd on luz is not responding'
        description: 'Mail keeps flowing on the last known routes. On that host, run: meshctl doctor'

- interval: 1m
  input_series:
  - series: 'meshd_domain_state{instance="luz", domain="luz.example", state="broken"}'
    values: 0x4 1x60
  - series: 'meshd_domain_state{instance="luz", domain="radio.example", state="verified"}'
    values: 1x60
  - series: 'meshd_state{instance="luz", state="failing"}'
    values: _x5 1x60
  - series: 'meshd_domain_state{instance="ana", domain="new.example", state="broken"}'
    values: 1x60
  - series: 'meshd_domain_in_setup{instance="ana", domain="new.example"}'
    values: 1x60
  - series: 'meshd_state{instance="ana", state="failing"}'
    values: _x5 1x60
  alert_rule_test:
  - {alertname: MeshdFailing, eval_time: 19m}
  - alertname: MeshdFailing
    eval_time: 21m
    exp_alerts:
    - exp_labels: {instance: ana, state: failing, severity: critical}
      exp_annotations:
        summary: 'ana has a critical problem'
        description: 'For the fix, run on that host: meshctl status'
  - {alertname: MeshdDomainBroken, eval_time: 19m}
  - alertname: MeshdDomainBroken
    eval_time: 21m
    exp_alerts:
    - exp_labels: {instance: luz, domain: luz.example, state: broken, severity: critical}
      exp_annotations:
        summary: 'Mail delivery to luz.example is failing'
        description: 'On luz, run: meshctl why luz.example'

- interval: 1m
  input_series:
  - series: 'meshd_domain_state{instance="luz", domain="luz.example", state="untested"}'
    values: 0x4 1x400
  alert_rule_test:
  - {alertname: MeshdDomainUntested, eval_time: 6h}
  - alertname: MeshdDomainUntested
    eval_time: 6h10m
    exp_alerts:
    - exp_labels: {instance: luz, domain: luz.example, state: untested, severity: warning}
      exp_annotations:
        summary: 'Mail delivery to luz.example has not been verified'
        description: 'On luz, run: meshctl check luz.example'

- interval: 1m
  input_series:
  - series: 'meshd_relay_state{instance="luz", relay="ana", state="broken"}'
    values: 1x400
  - series: 'meshd_relay_state{instance="luz", relay="paz", state="broken"}'
    values: 1x60 0x340
  alert_rule_test:
  - {alertname: MeshdRelayBroken, eval_time: 5h}
  - alertname: MeshdRelayBroken
    eval_time: 6h10m
    exp_alerts:
    - exp_labels: {instance: luz, relay: ana, state: broken, severity: warning}
      exp_annotations:
        summary: 'Mail is not arriving via relay ana'
        description: 'On luz, run: meshctl status'

- interval: 1m
  input_series:
  - series: 'meshd_friends{instance="luz"}'
    values: 2x60
  - series: 'meshd_friends_connected{instance="luz"}'
    values: 2x4 0x60
  - series: 'meshd_friends{instance="new"}'
    values: 0x60
  - series: 'meshd_friends_connected{instance="new"}'
    values: 0x60
  alert_rule_test:
  - {alertname: MeshdNoFriendConnected, eval_time: 19m}
  - alertname: MeshdNoFriendConnected
    eval_time: 21m
    exp_alerts:
    - exp_labels: {instance: luz, severity: warning}
      exp_annotations:
        summary: 'luz is not connected to any friend'
        description: 'The VPN may be down. On that host, run: meshctl doctor'

- interval: 1m
  input_series:
  - series: 'meshd_queue_oldest_age_seconds{instance="luz", domain="paz.example"}'
    values: 86000+60x20
  alert_rule_test:
  - {alertname: MeshdQueueOld, eval_time: 5m}
  - alertname: MeshdQueueOld
    eval_time: 10m
    exp_alerts:
    - exp_labels: {instance: luz, domain: paz.example, severity: warning}
      exp_annotations:
        summary: 'Mail for paz.example has been queued for more than a day'
        description: 'To see why, run on luz: meshctl queue'

- interval: 1m
  input_series:
  - series: 'meshd_queue_oldest_age_seconds{instance="luz", domain="paz.example"}'
    values: 2332400+60x20
  - series: 'meshd_queue_lifetime_seconds{instance="luz", domain="paz.example"}'
    values: 2592000x20
  - series: 'meshd_queue_on_hold{instance="luz", domain="paz.example"}'
    values: 0x20
  - series: 'meshd_queue_oldest_age_seconds{instance="luz", domain="held.example"}'
    values: 2332400+60x20
  - series: 'meshd_queue_lifetime_seconds{instance="luz", domain="held.example"}'
    values: 2592000x20
  - series: 'meshd_queue_on_hold{instance="luz", domain="held.example"}'
    values: 1x20
  alert_rule_test:
  - {alertname: MeshdQueueAboutToBounce, eval_time: 5m}
  - alertname: MeshdQueueAboutToBounce
    eval_time: 10m
    exp_alerts:
    - exp_labels: {instance: luz, domain: paz.example, severity: critical}
      exp_annotations:
        summary: 'Mail for paz.example will bounce within three days'
        description: 'To keep it queued, run on the relay: meshctl config set queue_lifetime 100'

- interval: 1m
  input_series:
  - series: 'meshd_warning_age_seconds{instance="luz", code="ds_not_validated", needs_action="true"}'
    values: 0+60x60
  - series: 'meshd_warning_age_seconds{instance="luz", code="draining", needs_action="false"}'
    values: 0+60x60
  alert_rule_test:
  - {alertname: MeshdNeedsAction, eval_time: 29m}
  - alertname: MeshdNeedsAction
    eval_time: 31m
    exp_alerts:
    - exp_labels: {instance: luz, code: ds_not_validated, needs_action: "true", severity: warning}
      exp_annotations:
        summary: 'luz reports ds_not_validated'
        description: 'For the fix, run on that host: meshctl status'

- interval: 1m
  input_series:
  - series: 'meshd_signatures_remaining_seconds{instance="luz", pool="mx.libre.example"}'
    values: 604800x4 518400x10
  alert_rule_test:
  - {alertname: MeshdSignaturesExpiring, eval_time: 4m}
  - alertname: MeshdSignaturesExpiring
    eval_time: 6m
    exp_alerts:
    - exp_labels: {instance: luz, pool: mx.libre.example, severity: critical}
      exp_annotations:
        summary: 'The DNSSEC signatures for mx.libre.example expire within a week'
        description: 'On luz, run: meshctl dnssec'
