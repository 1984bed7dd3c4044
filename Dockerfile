# SPDX-License-Identifier: GPL-3.0-or-later
#
# The container image; see doc/how-to/container.md. Without --format, podman drops the health check.
#	docker build -t localhost/correomesh .
#	podman build --format docker -t localhost/correomesh .
ARG BASE=debian:13-slim

FROM $BASE AS build
ENV DEB_BUILD_OPTIONS="nocheck noautodbgsym" DEB_BUILD_PROFILES=nocheck DEBIAN_FRONTEND=noninteractive
WORKDIR /src/correomesh
COPY debian/control debian/
RUN apt-get update && apt-get -y --no-install-recommends build-dep .
COPY . .
RUN dpkg-buildpackage --build=binary --no-sign && mv ../meshd_*.deb /meshd.deb

FROM $BASE
COPY debian/image /usr/lib/meshd-image
COPY --from=build /meshd.deb /tmp/
RUN sh /usr/lib/meshd-image/customize.sh /tmp/meshd.deb
ENV PATH=/usr/sbin:/usr/bin:/sbin:/bin LANG=C.UTF-8 MESHD_IN_IMAGE=yes
WORKDIR /root
HEALTHCHECK --interval=30s --timeout=20s --retries=3 CMD ["/usr/lib/meshd-image/health"]
CMD ["/usr/lib/meshd-image/init"]
