/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Exports meshd's state in the Prometheus text format, version 0.0.4. Never translated.
 * doc/reference/metrics.md lists the metrics; doc/alerts.yml and doc/grafana.json use them.
 */
#pragma once

#include <jansson.h>
#include <stdio.h>

/*
 * Writes all metrics, labeled with `net`. `answers` holds meshd's untrusted responses under "status", "queue"
 * and "routes". If it is NULL, writes only meshd_up, as 0.
 */
void metrics_write(FILE *out, const char *net, const json_t *answers);
