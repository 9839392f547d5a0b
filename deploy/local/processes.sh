# shellcheck shell=bash disable=SC2154 # cluster sets the variables
# Starts and ends the processes of ./dev cluster. Each has a name, a log, and a file with its id.

pid_file() { printf '%s/run/%s.pid' "$folder" "$1"; }

# runs NAME: succeeds if the process runs. The system reuses process ids, so the command line must still contain the cluster's folder.
runs() {
    local pid words
    { read -r pid <"$folder/run/$1.pid" && mapfile -d '' words <"/proc/$pid/cmdline"; } 2>/dev/null && [[ "${words[*]}" = *"$folder"* ]]
}

gone() { ! runs "$1"; }

# launch NAME COMMAND...: starts a process in its own session, so that the terminal's Ctrl+C does not reach it.
launch() {
    local name="$1"
    shift
    setsid "$@" >>"$folder/logs/$name.log" 2>&1 </dev/null &
    echo "$!" >"$(pid_file "$name")"
    disown
    until_true 5 runs "$name" || true   # until then, the command line is this script's
}

# signal SIGNAL NAME: signals the whole session, because the server may be a child of setpriv.
signal() { kill "-$1" -- "-$(cat "$(pid_file "$2")")" 2>/dev/null || true; }

# end SIGNAL SECONDS NAME...: asks processes to end, and kills those that need longer.
end() {
    local how="$1" seconds="$2" name
    shift 2
    for name in "$@"; do gone "$name" || { signal "$how" "$name" && signal CONT "$name"; }; done
    for name in "$@"; do until_true "$seconds" gone "$name" || { signal KILL "$name" && until_true 5 gone "$name"; } || true; done
}

# until_true SECONDS COMMAND...: repeats the command until it succeeds, and fails after the time.
until_true() {
    local end=$((SECONDS + $1))
    shift
    until "$@"; do
        [ "$SECONDS" -lt "$end" ] || return 1
        sleep 0.1
    done
}

accepts() { (exec 3<>"/dev/tcp/127.0.0.1/$1") 2>/dev/null; }

new_secret() { head -c 24 /dev/urandom | od -An -v -tx1 | tr -d ' \n'; }
