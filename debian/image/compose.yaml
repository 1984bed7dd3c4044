# SPDX-License-Identifier: GPL-3.0-or-later
#
# correomesh beside a mail suite such as mailcow or docker-mailserver. Give this file a directory of its own,
# so that the relay goes on while the suite is down. doc/how-to/container.md has the steps.
services:
  correomesh:
    image: localhost/correomesh
    container_name: correomesh
    restart: always
    network_mode: host
    devices:
      - /dev/net/tun
    cap_add:
      - NET_ADMIN # the VPN, its firewall, and the ingress' routing rule
      - NET_RAW # the ingress connects from the sender's address
      - SYS_PTRACE # to see which of the container's own processes has a port
    volumes:
      - correomesh:/data
      # The directory with your mail server's certificate, which the relay shows for your names:
      # - /etc/letsencrypt:/etc/letsencrypt:ro
      # - /opt/mailcow-dockerized/data/assets/ssl:/etc/ssl/mail:ro

volumes:
  correomesh:
    name: correomesh
