# SPDX-License-Identifier: GPL-3.0-or-later
"""A mail server in a real container, with a bridge network and a published port like most mail suites."""

from tests.support import smtp
from tests.support.sandbox import wait_until

NAME = "mail"

_CONTAINERS_CONF = """[containers]
cgroups = "disabled"
default_ulimits = []
[engine]
cgroup_manager = "cgroupfs"
events_logger = "none"
"""
_STORAGE_CONF = '[storage]\ndriver = "vfs"\nrunroot = "/run/containers"\ngraphroot = "/run/images"\n'
# No registry is needed: the image has only /etc and /var, and gets the machine's programs as a volume.
_IMPORT = """mkdir /tmp/image && cd /tmp/image
cp -a --parents /etc/passwd /etc/group /etc/services /etc/nsswitch.conf /etc/postfix /etc/alternatives \
    /etc/aliases* /etc/mailname /var/spool/postfix /var/lib/postfix /var/log/mail.log .
chmod 755 etc var var/*
for name in bin sbin lib lib64; do ln -s usr/$name $name; done
tar -c . | "$0" import - mail-server"""


def configure_podman(machine):
    """Lets podman run in the sandbox."""
    machine.write("/etc/containers/containers.conf", _CONTAINERS_CONF)
    machine.write("/etc/containers/storage.conf", _STORAGE_CONF)
    machine.sh("umount /sys/fs/cgroup/unified", check=False)  # crun refuses hybrid cgroups


def containerize_postfix(machine, engine="podman"):
    """Builds an image from the machine's configured Postfix and disables Postfix on the machine."""
    configure_podman(machine)
    machine.sh("systemctl stop postfix; postconf -F '*/*/chroot=n'")
    machine.run("sh", "-ec", _IMPORT, engine)
    machine.sh("rm /etc/postfix/main.cf")


def start(machine, port, engine="podman"):
    """Recreates the container, publishing its port 25 on `port`. Mailboxes are shared with the machine."""
    machine.sh(f"{engine} stop --time 0 {NAME}; {engine} rm {NAME}", check=False)
    volumes = "-v /usr:/usr:ro -v /var/home:/var/home"
    master = "/usr/lib/postfix/sbin/master -i"
    machine.sh(f"{engine} run --detach --name {NAME} -p {port}:25 {volumes} mail-server {master}")

    def greets():
        try:
            return smtp.converse(to=machine.public, port=port, machine=machine)[0].startswith("220")
        except OSError:
            return False

    wait_until("the container sends an SMTP greeting", greets)
