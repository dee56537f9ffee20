# From the root of the source tree: docker build -f containers/Dockerfile -t kiwi .

FROM debian:12 AS build
WORKDIR /src
# The packages first, so that a change of the source does not install them again.
COPY scripts/lib.sh scripts/deps.sh scripts/
RUN scripts/deps.sh --package
COPY . .
RUN scripts/package.sh kiwi-server

FROM debian:12-slim
# The package would choose a user id, but volumes need one that stays.
RUN --mount=from=build,source=/src/build/packages,target=/packages \
    groupadd --system --gid 999 kiwi \
    && useradd --system --uid 999 --gid 999 --home-dir /var/lib/kiwi --shell /usr/sbin/nologin kiwi \
    && apt-get update \
    && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends \
        /packages/kiwi-server_*.deb ca-certificates curl redis-tools \
    && rm -rf /var/lib/apt/lists/*
COPY --chmod=755 containers/kiwi-container /usr/local/bin/
USER 999:999
VOLUME /var/lib/kiwi
EXPOSE 7379 17379 8379
HEALTHCHECK --interval=5s --timeout=5s --start-period=10m CMD ["kiwi-container", "health"]
ENTRYPOINT ["kiwi-container"]
