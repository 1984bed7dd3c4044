# SPDX-License-Identifier: GPL-3.0-or-later
"""Debian's Dovecot behind a home's Postfix: it delivers by LMTP, and its quota service checks each RCPT."""

import os

from tests.support.sandbox import wait_until
from tests.support.world import USERS

_PASSWD = "/etc/dovecot/users"
_QUOTA_PORT = 12340
_COMMON = f"""protocols = lmtp
ssl = no
log_path = /var/log/dovecot.log
mail_plugins = quota
service lmtp {{
  unix_listener /var/spool/postfix/private/dovecot-lmtp {{
    user = postfix
  }}
}}
service quota-status {{
  executable = quota-status -p postfix
  inet_listener postfix {{
    address = 127.0.0.1
    port = {_QUOTA_PORT}
  }}
  client_limit = 1
}}
"""
_CONFIG_2_3 = f"""{_COMMON}mail_location = maildir:~/Maildir
passdb {{
  driver = passwd-file
  args = {_PASSWD}
}}
userdb {{
  driver = passwd-file
  args = {_PASSWD}
}}
plugin {{
  quota = count:User
  quota_vsizes = yes
  quota_status_success = DUNNO
  quota_status_nouser = DUNNO
  quota_status_overquota = 552 5.2.2 Mailbox is full
}}
"""
_CONFIG_2_4 = f"""dovecot_config_version = 2.4.0
dovecot_storage_version = 2.4.0
{_COMMON.replace("address =", "listen =")}mail_driver = maildir
mail_path = ~/Maildir
passdb passwd-file {{
  passwd_file_path = {_PASSWD}
}}
userdb passwd-file {{
  passwd_file_path = {_PASSWD}
}}
quota User {{
}}
quota_status_success = DUNNO
quota_status_nouser = DUNNO
quota_status_overquota = 552 5.2.2 Mailbox is full
"""


class Dovecot:
    """Takes over the mailboxes of `domain`. The caller restores Postfix's configuration."""

    def __init__(self, machine, domain):
        self._machine, self._domain = machine, domain
        self._is_2_3 = machine.sh("dovecot --version").startswith("2.3")
        machine.write("/etc/dovecot/dovecot.conf", _CONFIG_2_3 if self._is_2_3 else _CONFIG_2_4)
        machine.sh("chown -R 5000 /var/home/*/Maildir")  # an earlier test may have delivered as the user
        self._start()
        machine.run(
            "postconf",
            "-e",
            "virtual_transport = lmtp:unix:private/dovecot-lmtp",
            "smtpd_recipient_restrictions = permit_mynetworks, reject_unauth_destination, "
            f"check_policy_service inet:127.0.0.1:{_QUOTA_PORT}",
        )
        machine.sh("systemctl restart postfix")

    def _start(self, **message_limits):
        field = "userdb_quota_rule=*:messages" if self._is_2_3 else "userdb_quota_message_count"
        lines = (
            f"{user}@{self._domain}:x:5000:5000::/var/home/{user}::{field}={message_limits.get(user, 9999)}\n"
            for user in USERS
        )
        self._machine.write(_PASSWD, "".join(lines))
        self._machine.sh("setsid dovecot >/var/log/dovecot.out 2>&1 </dev/null")

    def stop(self):
        self._machine.sh("doveadm stop")
        wait_until("Dovecot has exited", lambda: not self._machine.sh(f"ss -Hltn sport = {_QUOTA_PORT}"))

    def fill(self, user):
        """Lowers the user's quota to what the mailbox holds, which must be at least one message."""
        self.stop()
        self._start(**{user: len(os.listdir(self._machine.path(f"/var/home/{user}/Maildir/new")))})

    def make_room(self):
        self.stop()
        self._start()
