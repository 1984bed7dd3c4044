/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The functions that carry out jobs in a worker process (worker.h). They may block.
 *
 * CONTRIBUTING.md says how to add a job.
 */
#pragma once

#include "proto/jobs.h"
#include "store/config_files.h"

/* The job pool kills a worker after this time. The timeouts within each job must add up to less. */
enum { WORKER_TIMEOUT_MS = 60000 };

/* What every job may read. */
struct worker {
	const struct paths *paths;
	const struct config *config;
};

/* Carries out `request` and fills `result`, whose type is already set. On failure calls job_result_fail(). */
typedef void job_fn(
        const struct worker *worker, const struct job_request *request, struct job_result *result);

job_fn job_mx_lookup;         /* dns/mx.c */
job_fn job_domain_audit;      /* domain_audit.c */
job_fn job_delegation;        /* dns/delegation.c */
job_fn job_soa_serial;        /* dns/delegation.c */
job_fn job_pool_dnssec;       /* dns/pool_dnssec.c */
job_fn job_dane_lookup;       /* dns/dane.c */
job_fn job_sign_zone;         /* dns/sign.c */
job_fn job_host_lookup;       /* dns/host.c */
job_fn job_mx_here;           /* dns/mx_here.c */
job_fn job_relay_probe;       /* smtp/probes.c */
job_fn job_canary;            /* smtp/probes.c */
job_fn job_home_probe;        /* smtp/probes.c */
job_fn job_mta_probe;         /* smtp/probes.c */
job_fn job_relay_roster;      /* ingress_files.c */
job_fn job_ingress_status;    /* ingress_files.c */
job_fn job_quarantine_notice; /* smtp/alert_mail.c */
job_fn job_alert;             /* smtp/alert_mail.c */
job_fn job_absence_notice;    /* smtp/alert_mail.c */
