# shellcheck shell=bash disable=SC2154 # cluster sets the variables
# Starts and ends the processes of ./dev cluster. Each has a name, a log, and a file with its id and the time of its start.

pid_file() { printf '%s/run/%s.pid' "$folder" "$1"; }

# inspect PID: sets the caller's variables state, session and started for a process. Fails if there is none.
inspect() {
    local line fields
    read -r line 2>/dev/null <"/proc/$1/stat" || return 1
    read -ra fields <<<"${line##*) }"
    state="${fields[0]}" session="${fields[3]}" started="${fields[19]}"
}

# runs NAME: succeeds if the process runs in its own session. The system reuses process ids, so the time of its start must match too.
# Its command line would prove nothing, because that is empty while a process changes its program.
runs() {
    local pid launched state session started
    read -r pid launched 2>/dev/null <"$folder/run/$1.pid" && inspect "$pid" &&
        [[ "$state" != [ZX] && "$session" = "$pid" && "$started" = "$launched" ]]
}

gone() { ! runs "$1"; }

# launch NAME COMMAND...: starts a process in its own session, so that the terminal's Ctrl+C does not reach it.
launch() {
    local name="$1" state session started=''
    shift
    setsid "$@" >>"$folder/logs/$name.log" 2>&1 </dev/null &
    inspect "$!" || true   # it may have ended already
    echo "$! $started" >"$(pid_file "$name")"
    disown
    until_true 5 runs "$name" || true   # until then, the process is in this script's session
}

# signal SIGNAL NAME: signals the whole session, because the server may be a child of setpriv.
signal() { kill "-$1" -- "-$(cut -d' ' -f1 "$(pid_file "$2")")" 2>/dev/null || true; }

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
