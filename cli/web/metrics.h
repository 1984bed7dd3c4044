/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * meshd's state in Prometheus' text exposition format, version 0.0.4. Never translated.
 * doc/how-to/monitoring.md lists the metrics; doc/alerts.yml and doc/grafana.json use them.
 */
#pragma once

#include <jansson.h>
#include <stdio.h>

/*
 * Writes all metrics, each with the label `net`. `answers` has meshd's results under "status", "queue" and
 * "routes"; they are untrusted. If it is NULL, writes only that meshd is down.
 */
void metrics_write(FILE *out, const char *net, const json_t *answers);
