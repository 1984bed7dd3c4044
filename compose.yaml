# SPDX-License-Identifier: GPL-3.0-or-later
#
# Runs correomesh alongside a mail suite such as mailcow or docker-mailserver. Keep it out of the suite's own
# project, so that the relay stays up when the suite is down. See doc/how-to/container.md.
services:
  correomesh:
    build: .
    image: localhost/correomesh
    container_name: correomesh
    restart: always
    network_mode: host
    devices:
      - /dev/net/tun
    cap_add:
      - NET_ADMIN # for the VPN, its firewall and the ingress routing rule
      - NET_RAW # the ingress connects from the sender's address
      - SYS_PTRACE # to find which process in the container is using a port
    healthcheck: # as in the Dockerfile, since podman's default image format has no health check
      test: ["CMD", "/usr/lib/meshd-image/health"]
      interval: 30s
      timeout: 20s
    volumes:
      - correomesh:/data
      # Mount your mail server's certificate so that the relay can present it for your host names:
      # - /etc/letsencrypt:/etc/letsencrypt:ro
      # - /opt/mailcow-dockerized/data/assets/ssl:/etc/ssl/mail:ro

volumes:
  correomesh:
    name: correomesh
