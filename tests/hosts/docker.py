# SPDX-License-Identifier: GPL-3.0-or-later
"""Docker on a test machine: either Debian's daemon or a daemonless fake.

Both only create the container's network and publish its port 25. The mail server is a separate Machine that
joins this network, so traits can configure it the same way in either case.
"""

import json
import os
import subprocess
import time

from tests.support import sandbox
from tests.support.build import UNPACKED
from tests.support.sandbox import wait_until

GATEWAY, ADDRESS, SUBNET = "172.17.0.1", "172.17.0.2", "172.17.0.0/16"
NAME = "mail"

# The rules that dockerd 20.10 installs at startup.
_RULES = f"""iptables -t nat -N DOCKER
iptables -t nat -A PREROUTING -m addrtype --dst-type LOCAL -j DOCKER
iptables -t nat -A OUTPUT $1 -m addrtype --dst-type LOCAL -j DOCKER
iptables -t nat -A POSTROUTING -s {SUBNET} ! -o docker0 -j MASQUERADE
iptables -N DOCKER
iptables -P FORWARD DROP
iptables -I FORWARD -i docker0 -j ACCEPT
iptables -I FORWARD -o docker0 -j DOCKER
iptables -I FORWARD -o docker0 -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT
"""
_CLIENT = """#!/bin/sh
case $* in
'ps -q') jq -r '.[].Id' /run/docker-container.json ;;
'inspect 0123456789ab') cat /run/docker-container.json ;;
*) echo "The fake docker does not implement: $*" >&2 && exit 64 ;;
esac
"""
# Each start gets a new mount namespace, because the same mount cannot be repeated in the machine's.
_DAEMON = """echo 0 >{group}/cgroup.procs
exec unshare --cgroup --mount sh -c 'mount -t cgroup2 cgroup /sys/fs/cgroup &&
    exec dockerd --storage-driver vfs --data-root /run/docker-data --exec-opt native.cgroupdriver=cgroupfs'
"""
_IMAGE = """mkdir /run/image && cd /run/image
for name in bin sbin lib lib64; do ln -s usr/$name $name; done
tar -c . | docker import - "$0"
"""


def _split(mapping):
    """Returns the address, which may be "", and the port of a mapping such as "25:25" or "[::]:26:25"."""
    address, _, port = mapping.removesuffix(":25").rpartition(":")
    return address.strip("[]"), port


def _bindings(mappings):
    """Yields the address and the port of each socket for these mappings."""
    for address, port in map(_split, mappings):
        for each in [address] if address else ["0.0.0.0", "::"]:
            yield each, port


class FakeDocker:
    """Uses Docker's firewall rules and the real docker-proxy, without the daemon.

    `uses_proxy` and `uses_iptables` correspond to the daemon's userland-proxy and iptables settings.
    """

    def __init__(self, machine, image, uses_proxy=True, uses_iptables=True):
        self._machine, self._image = machine, image
        self._uses_proxy, self._uses_iptables = uses_proxy, uses_iptables
        self._processes = []
        machine.write("/usr/local/bin/docker", _CLIENT, 0o755)
        machine.write("/run/docker-container.json", "")
        machine.sh(f"ip link add docker0 up type bridge && ip address add {GATEWAY}/16 dev docker0")
        machine.sh("sysctl -qw net.ipv4.ip_forward=1")
        if not uses_proxy:
            machine.sh("sysctl -qw net.ipv4.conf.docker0.route_localnet=1")
        self._add_rules()

    def _add_rules(self):
        if not self._uses_iptables:
            return
        self._machine.run("sh", "-ec", _RULES, "-", "! -d 127.0.0.0/8" if self._uses_proxy else "")
        if not self._uses_proxy:
            self._machine.sh(
                "iptables -t nat -I POSTROUTING -o docker0 -m addrtype --src-type LOCAL -j MASQUERADE"
            )

    def restart(self):
        """Does what `systemctl restart docker` does to the firewall. Call run() next."""
        if "DOCKER" not in self._machine.sh("iptables -t nat -S"):
            self._machine.sh("iptables -F FORWARD; iptables -F DOCKER; iptables -X DOCKER", check=False)
            self._add_rules()

    def run(self, mappings):
        """Recreates the container with these -p mappings. Returns the PID of a process inside it."""
        machine = self._machine
        self.stop()
        holder = subprocess.Popen(["unshare", "--net", "sleep", "infinity"], cwd="/")
        self._processes.append(holder)
        wait_until(
            "the container has a network", lambda: sandbox.read(f"/proc/{holder.pid}/comm") == "sleep\n"
        )
        machine.sh(f"ip link add veth0 master docker0 up type veth peer name eth0 netns {holder.pid}")
        inside = f"ip link set lo up; ip address add {ADDRESS}/16 dev eth0; ip link set eth0 up"
        inside += f"; ip route add default via {GATEWAY}"
        sandbox.run("nsenter", "--target", str(holder.pid), "--net", "sh", "-ec", inside)
        for address, port in _bindings(mappings):
            self._publish(address, port)
        ports = [{"HostIp": address, "HostPort": port} for address, port in map(_split, mappings)]
        fields = {"Config": {"Image": self._image}, "HostConfig": {"PortBindings": {"25/tcp": ports}}}
        machine.write("/run/docker-container.json", json.dumps([{"Id": "0123456789ab", **fields}]))
        return holder.pid

    def _publish(self, address, port):
        machine = self._machine
        if self._uses_iptables and ":" not in address:
            match = "" if address == "0.0.0.0" else f"-d {address}"
            match += " ! -i docker0" if self._uses_proxy else ""
            machine.sh(
                f"iptables -t nat -A DOCKER {match} -p tcp --dport {port} -j DNAT --to {ADDRESS}:25 && "
                f"iptables -A DOCKER -d {ADDRESS} ! -i docker0 -o docker0 -p tcp --dport 25 -j ACCEPT"
            )
        if self._uses_proxy:
            program = next(UNPACKED.glob("docker.io/usr/*/docker-proxy"))
            options = (
                f"-proto tcp -host-ip {address} -host-port {port} -container-ip {ADDRESS} -container-port 25"
            )
            proxy = machine.start("sh", "-c", f"exec {program} {options} 3>/dev/null")
            self._processes.append(proxy)
            wait_until("docker-proxy listens", lambda: f"pid={proxy.pid}," in machine.sh("ss -Hlntp"), 30)

    def stop(self):
        for process in self._processes:
            process.kill()
            process.wait()
        self._processes = []
        self._machine.sh("ip link delete veth0; iptables -t nat -F DOCKER; iptables -F DOCKER", check=False)

    def shut_down(self):
        """The fake needs no cleanup."""


class RealDocker:
    """Like FakeDocker, with dockerd."""

    def __init__(self, machine, image, uses_proxy=True, uses_iptables=True):
        self._machine, self._image, self._daemon = machine, image, None
        client = ["docker-cli"] if (UNPACKED / "docker-cli").exists() else []
        machine.add_packages("docker.io", "containerd", "runc", *client)
        settings = {"userland-proxy": uses_proxy, "iptables": uses_iptables}
        machine.write("/etc/docker/daemon.json", json.dumps(settings))
        self._group = f"/run/cgroups/meshd-docker-{time.time_ns()}"
        # containerd writes to /opt.
        machine.sh("mount -t tmpfs opt /opt && mkdir /run/cgroups && mount -t cgroup2 cgroup /run/cgroups")
        os.mkdir(machine.path(self._group))
        self.restart()
        machine.run("sh", "-ec", _IMAGE, image)

    def restart(self):
        self._stop_daemon()
        script = _DAEMON.format(group=self._group)
        self._daemon = self._machine.start("sh", "-c", f"exec >>/var/log/docker.log 2>&1; {script}")
        wait_until("dockerd answers", lambda: self._machine.sh("docker ps"), interval=1)

    def run(self, mappings):
        self.stop()
        options = f"--detach --name {NAME} -v /usr:/usr:ro " + " ".join(f"-p '{each}'" for each in mappings)
        self._machine.sh(f"docker run {options} {self._image} /usr/bin/sleep infinity")
        return int(self._machine.sh(f"docker inspect --format '{{{{.State.Pid}}}}' {NAME}"))

    def stop(self):
        self._machine.sh(f"docker rm --force {NAME}", check=False)

    def _stop_daemon(self):
        if self._daemon:
            self.stop()
            self._daemon.terminate()
            self._daemon.wait()

    def shut_down(self):
        """Deletes the control groups, which would outlive the sandbox."""
        self._stop_daemon()
        delete = ("find", self._group, "-depth", "-type", "d", "-delete")
        wait_until("Docker's control groups are deleted", lambda: self._machine.run(*delete) == "")
