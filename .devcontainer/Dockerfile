# Debian 13 with GCC 16, Node.js 26, everything else that `make run` and `make test` need, and a user who is
# not root. VS Code and Codespaces build it by themselves; final/docs/contributing.md says how to do it by hand.
#
# `make` would install the same packages, which the files named `deps` list. Here they are part of the
# image, so that a new container starts at once. tests/support/build compares the two lists.
FROM gcc:16-trixie
COPY --from=node:26-trixie-slim /usr/local/ /usr/local/

RUN apt-get update \
    && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends \
        binutils ca-certificates clangd curl docker-compose etcd-client gdb git libc6-dev libcmocka-dev libcrypt-dev libedit-dev \
        libicu-dev libidn-dev libjansson-dev libjemalloc-dev libllhttp-dev liblz4-dev libnghttp2-dev libpcre2-dev libprotobuf-c-dev \
        librocksdb-dev libssl-dev libutf8proc-dev libuv1-dev libxxhash-dev libzstd-dev locales make \
        openssl patch pkg-config postgresql postgresql-client procps prometheus protobuf-c-compiler protobuf-compiler \
        python3 python3-asyncpg \
        python3-etcd3 python3-psycopg2 python3-sqlalchemy python3-yaml strace sudo systemd tzdata uthash-dev xz-utils \
    && rm -rf /var/lib/apt/lists/*

ARG UID=1000
RUN useradd --non-unique --uid "$UID" --create-home --shell /bin/bash cairn \
    && echo 'cairn ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/cairn

ENV LANG=C.UTF-8
USER cairn
WORKDIR /cairn
CMD ["bash"]
