# shellcheck shell=bash disable=SC2154 # cluster sets the variables
# The PostgreSQL server of ./dev cluster.

# Silos read the database password from this file (Npgsql's Passfile). Unlike a command line, other users of the machine cannot read it.
password_file="$folder/postgres.password"

# initdb and postgres refuse to run as root.
as_postgres=()
[ "$(id -u)" -ne 0 ] || as_postgres=(setpriv --reuid=postgres --regid=postgres --init-groups)

binaries() {
    local found
    found="$(compgen -G '/usr/lib/postgresql/*/bin' | sort -V | tail -1)" || true
    [ -n "$found" ] || found="$(dirname "$(command -v initdb)")"
    printf '%s' "$found"
}

# require_password DATA BIN: sets a random password for the superuser and requires it for all connections, before the server accepts any.
require_password() {
    local password
    password="$(new_secret)"
    (cd / && "${as_postgres[@]}" "$2/postgres" --single -D "$1" -c password_encryption=scram-sha-256 postgres <<<"ALTER ROLE postgres PASSWORD '$password'") >>"$folder/logs/postgres.log" 2>&1 ||
        fail "PostgreSQL's password could not be set: see $folder/logs/postgres.log"
    printf '%s all all %s scram-sha-256\n' local '' host 127.0.0.1/32 >"$1/pg_hba.conf"
    rm -f "$password_file.new"
    (umask 077 && printf '*:*:*:*:%s\n' "$password" >"$password_file.new")
    mv "$password_file.new" "$password_file"
}

start_postgres() {
    local data="$folder/postgres" bin
    bin="$(binaries)"
    # ./dev run keeps the folder data from other users, but the server's user must pass through it.
    if [[ "$(id -u)" -eq 0 && "$folder" = "$root/data/"* ]]; then chgrp postgres "$root/data" && chmod g+x "$root/data"; fi
    if [ ! -d "$data" ]; then
        mkdir -p "$data"
        [ "$(id -u)" -ne 0 ] || chown postgres "$data"
        (cd / && "${as_postgres[@]}" "$bin/initdb" -D "$data" -U postgres -A trust -E UTF8 --locale=C --data-checksums) \
            >>"$folder/logs/postgres.log" 2>&1 ||
            fail "PostgreSQL's files could not be made in $data: see $folder/logs/postgres.log"
    fi
    [ -f "$password_file" ] || require_password "$data" "$bin"
    serve_postgres "$data" "$bin"
    until_true 120 postgres_accepts "$data" "$bin" || fail "PostgreSQL did not start: see $folder/logs/postgres.log"
}

# The settings of docs/postgresql.md, with sizes for a laptop. Not every build of PostgreSQL has lz4.
serve_postgres() (
    local compression=lz4
    cd / || exit
    "${as_postgres[@]}" "$2/postgres" -C wal_compression -D "$1" -c wal_compression=lz4 >/dev/null 2>&1 || compression=on
    launch postgres "${as_postgres[@]}" "$2/postgres" -D "$1" -k "$1" -p "$port" -c listen_addresses=127.0.0.1 -c max_connections=250 \
        -c shared_buffers=256MB -c max_wal_size=2GB -c checkpoint_timeout=30min -c "wal_compression=$compression"
)

# After kill -9, child processes of the old server use the data folder for another moment, and a new server exits at once. Then it is started again.
postgres_accepts() {
    ! "$2/pg_isready" -q -h 127.0.0.1 -p "$port" -U postgres || return 0
    runs postgres || serve_postgres "$@"
    return 1
}

sql() { PGPASSFILE="$password_file" "$(binaries)/psql" -qXw -h 127.0.0.1 -p "$port" -U postgres -v ON_ERROR_STOP=1 "$@"; }

has_database() { [ "$(sql -Atc "SELECT count(*) FROM pg_database WHERE datname = '$1'")" != 0 ]; }

# new_database NAME: makes an empty database, in the place of one with this name.
new_database() {
    sql -c "DROP DATABASE IF EXISTS $1" -c "CREATE DATABASE $1" >>"$folder/logs/postgres.log" 2>&1 ||
        fail "the database $1 could not be made: see $folder/logs/postgres.log"
}
