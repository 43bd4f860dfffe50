# An image with Debian's own OpenSSL. "./pack artifacts image" builds the usual one, without Docker.
# Build: ./pack artifacts binary && docker build -f deploy/container/Dockerfile -t lutra artifacts
FROM debian:trixie-slim
RUN apt-get update && apt-get install -y --no-install-recommends libssl3t64 ca-certificates && rm -rf /var/lib/apt/lists/* \
    && useradd --system --uid 10001 --home-dir /data --shell /usr/sbin/nologin lutra && install -d -o 10001 -g 10001 -m 700 /data
COPY lutra-*-linux-x64 /usr/bin/lutra
RUN ln -s /usr/bin/lutra /usr/local/bin/etcd && ln -s /usr/bin/lutra /usr/local/bin/etcdctl
USER 10001:10001
# The only folder that is written to: the root file system may be read-only.
VOLUME /data
WORKDIR /data
EXPOSE 2379
ENV LUTRA_DIR=/data
ENTRYPOINT ["/usr/bin/lutra"]
CMD ["serve"]
