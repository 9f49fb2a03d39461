# syntax=docker/dockerfile:1

# The bundle is plain JavaScript with its dependencies included, so one build serves every platform.
FROM --platform=$BUILDPLATFORM node:26-trixie-slim AS build
WORKDIR /app
COPY package.json package-lock.json ./
RUN npm ci --ignore-scripts
COPY tsconfig.json ./
COPY scripts ./scripts
COPY src ./src
ARG REVISION=""
ENV REVISION=${REVISION}
RUN npm run build && node scripts/sbom.mjs manifests /bundled && mkdir /state
# COPY keeps the modes of the checkout, which the image's user cannot read after a clone with umask 027. COPY --chmod=644
# is no remedy, because BuildKit also gives that mode to the directories that it creates.
COPY LICENSE ./
COPY docs ./docs
RUN chmod 644 package.json LICENSE && chmod -R a+rX dist docs /bundled

# Kerberos support: the npm package, compiled for the target platform, and MIT's kinit and kvno with their libraries.
FROM node:26-trixie-slim AS kerberos
RUN apt-get update && apt-get install -y --no-install-recommends g++ make python3 libkrb5-dev krb5-user
WORKDIR /beside
COPY package.json /tmp/
RUN version=$(node -p 'require("/tmp/package.json").peerDependencies.kerberos') && \
    npm install --ignore-scripts "kerberos@$version"
WORKDIR /beside/node_modules/kerberos
# npm's own node-gyp compiles against the headers in this image. Loading the package fails the build if nothing was compiled.
RUN npm exec --call 'node-gyp rebuild --nodedir=/usr/local' && node -e 'require(".")'
COPY scripts/copy-kerberos.sh /tmp/
RUN bash /tmp/copy-kerberos.sh /files && mkdir -p /files/app/node_modules/kerberos && \
    cp -r --parents package.json LICENSE lib build/Release/kerberos.node /files/app/node_modules/kerberos

# What only the target kafka_exporter has: BusyBox and the launcher. Start scripts wait for Kafka with `nc -z`, which
# Debian's BusyBox lacks. Each package keeps its licence and its dpkg entry, by which scanners find it.
FROM node:26-trixie-slim AS shell
RUN apt-get update && apt-get install -y --no-install-recommends busybox netcat-traditional
RUN mkdir -p /commands /files/app/dist /files/var/lib/dpkg/status.d && \
    cp /usr/bin/busybox /commands/ && cp /usr/bin/nc.traditional /commands/nc && \
    for name in $(busybox --list | grep -vxE 'busybox|nc'); do ln -s busybox "/commands/$name" || exit; done && \
    for package in busybox netcat-traditional; do \
      dpkg-query --status $package >/files/var/lib/dpkg/status.d/$package && \
      install -D -m 644 /usr/share/doc/$package/copyright /files/usr/share/doc/$package/copyright || exit; \
    done
COPY --chmod=755 deploy/kafka_exporter/kafka_exporter.sh /commands/kafka_exporter
# The exporter's advice names the command kafka-ha-exporter, which must find it at kafka_exporter's port.
RUN ln -s kafka_exporter /commands/kafka-ha-exporter && ln -s main.js /files/app/dist/kafka_exporter

# What both images have.
FROM gcr.io/distroless/nodejs26-debian13:nonroot AS runtime
# The commit, and the URL of its repository. `npm version` sets the version.
ARG REVISION=""
ARG SOURCE=""
LABEL org.opencontainers.image.title="kafka-ha-exporter" \
      org.opencontainers.image.description="Prometheus exporter for Apache Kafka that stays accurate during an outage" \
      org.opencontainers.image.version="2.1.0" \
      org.opencontainers.image.revision="${REVISION}" \
      org.opencontainers.image.source="${SOURCE}" \
      org.opencontainers.image.licenses="Apache-2.0"
WORKDIR /app
ENV NODE_ENV=production
# Otherwise glibc keeps freed memory for each thread, about 10 MiB in all.
ENV MALLOC_ARENA_MAX=1
COPY --from=build /app/package.json ./package.json
COPY --from=build /app/dist ./dist
# Only a package.json for each package of dist/sbom.cdx.json, because Syft ignores an SBOM in an image by default.
COPY --from=build /bundled ./bundled
COPY --from=build /app/LICENSE ./
COPY --from=kerberos /files /
# Served as /runbook and /docs/.
COPY --from=build /app/docs ./docs
# Strimzi's operator starts its exporter with this path.
COPY --chmod=755 deploy/strimzi/kafka_exporter_run.js /opt/kafka-exporter/kafka_exporter_run.sh
# Checks the exporter process, not Kafka: restarting the exporter does not fix a Kafka outage.
HEALTHCHECK --interval=15s --timeout=5s --start-period=10s --retries=3 \
  CMD ["/nodejs/bin/node", "/app/dist/healthcheck.js"]

# Replaces kafka_exporter's image (--target kafka_exporter): its path, port, user and working directory, a shell and wget.
FROM runtime AS kafka_exporter
COPY --from=shell /commands /bin/
COPY --from=shell /files /
COPY --from=build --chown=65534:65534 /state /var/lib/kafka-ha-exporter
WORKDIR /
# The user nobody, as a number, because Kubernetes cannot verify runAsNonRoot for a name.
USER 65534:65534
EXPOSE 9308
ENTRYPOINT ["/bin/kafka_exporter"]

# The default image, which must stay the last stage. No shell, no package manager, not root (uid 65532).
FROM runtime
# The base image sets this, which would add the system's CAs to Node's.
ENV SSL_CERT_FILE=""
# A new volume mounted at this path inherits the directory's owner, so the exporter can write to it.
COPY --from=build --chown=65532:65532 /state /var/lib/kafka-ha-exporter
USER 65532:65532
EXPOSE 10308
ENTRYPOINT ["/nodejs/bin/node", "/app/dist/main.js"]
