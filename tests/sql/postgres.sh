# A PostgreSQL of our own in a temporary directory, $dir, until the shell that reads this ends; as root, as
# the user postgres. PGBIN: where its programs are. start_postgres OPTIONS
PGBIN=${PGBIN:-/usr/lib/postgresql/15/bin}
dir=$(mktemp -d)
if [ "$(id -u)" = 0 ]; then
    chown postgres "$dir"
    as_postgres() { su postgres -s /bin/sh -c "$1"; }
else
    as_postgres() { sh -c "$1"; }
fi
stop_postgres() {
    as_postgres "$PGBIN/pg_ctl -D $dir/data -m immediate stop" >/dev/null 2>&1 || true
    rm -rf "$dir"
}
trap stop_postgres EXIT
trap 'exit 1' INT TERM HUP
start_postgres() {
    as_postgres "$PGBIN/initdb -D $dir/data -U postgres -A trust --locale=C --lc-ctype=C.UTF-8 --encoding=UTF8" >/dev/null
    as_postgres "$PGBIN/pg_ctl -D $dir/data -l $dir/log -w -o '$1 -c fsync=off -c timezone=UTC' start" >/dev/null
}
