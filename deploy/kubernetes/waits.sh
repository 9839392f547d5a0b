# shellcheck shell=bash disable=SC2154
# The waits of ./dev kubernetes and deploy/azure/up, which say what they wait for. They need no jq, and run with the bash 3.2 of macOS.
# The script defines say, fail, kube (kubectl for the namespace), $work (a temporary folder) and $pasted_kube (kube for the user).

# The seconds of silence at the start of a wait, and between two looks at its reasons.
quiet_seconds="${BLOOM_QUIET_SECONDS:-20}"

obstacles_template="$(dirname "${BASH_SOURCE[0]}")/obstacles.template"

# quoted WORD...: prints words so that a shell reads them back.
quoted() {
    local words
    printf -v words '%q ' "$@"
    printf %s "${words% }"
}

# narrate WHAT REASONS COMMAND...: runs a command in a subshell. While it takes long, prints the new lines of the function REASONS.
narrate() {
    {
        {
            local code=0
            ("${@:3}") >&4 4>&- || code=$?
            echo ended
            exit "$code"
        } | print_reasons "$1" "$2"
    } 4>&1
}

print_reasons() {
    local start=$SECONDS asked=$SECONDS former='' present line
    # Bash 3.2 has the same status for a timeout and for the end of the input.
    until read -r -t "$quiet_seconds" line || ((SECONDS == asked)); do
        present="waiting until $1"$'\n'"$("$2" </dev/null 2>&1 | sed 's/^/  /' || true)"
        while IFS= read -r line; do
            [[ -z "$line" || $'\n'"$former"$'\n' == *$'\n'"$line"$'\n'* ]] || say "$((SECONDS - start)) s: $line"
        done <<<"$present"
        former="$present" asked=$SECONDS
    done
}

# watch_until WHAT COMMAND...: runs a command that waits for the cluster. The last line that it has printed is one of the reasons.
watch_until() { narrate "$1" list_reasons with_progress "${@:2}"; }

with_progress() { "$@" >"$work/progress" 2>&1; }

# await WHAT COMMAND...: the same, and ends the script with an explanation if the command fails.
await() { watch_until "$@" || give_up "gave up waiting until $1"; }

# roll_out DEPLOYMENT SECONDS
roll_out() { await "deployment/$1 is ready" follow_rollout "$@"; }

# A Deployment that has missed its deadline in an earlier run fails at once, although its pods may be recovering.
follow_rollout() {
    local end=$((SECONDS + $2)) left="$2"
    until kube rollout status "deployment/$1" --timeout "${left}s"; do
        left=$((end - SECONDS - 5))
        [[ "$(tail -n 1 "$work/progress")" == *"exceeded its progress deadline" && $left -gt 0 ]] || return 1
        sleep 5
    done
}

inspect() { kube "$@" --request-timeout 10s; }

# Prints "UID OBJECT CONTAINER REASON" for everything that is not ready, with - for no container.
# A claim waits for its first pod by design, so it counts only if a waiting pod needs it.
list_obstacles() {
    inspect get pods,persistentvolumeclaims,deployments --output "go-template-file=$obstacles_template" |
        awk '$1 == "needs" { needed[$2] = 1; next } $2 ~ /^(pod|deployment)\// || $2 in needed'
}

# Prints "UID TYPE OBJECT REASON: MESSAGE" for each event, the oldest first. The UID tells a pod from a former one of the same name.
# Their times have only whole seconds, and would shuffle the steps of a start.
list_events() {
    inspect get events --sort-by .metadata.resourceVersion --output \
        'jsonpath={range .items[*]}{.involvedObject.uid} {.type} {.involvedObject.name} {.reason}: {.message}{"\n"}{end}'
}

# events_of UID COUNT: prints the newest of $events.
events_of() { sed -n "s/^$1 [^ ]* [^ ]* //p" <<<"$events" | tail -n "$2"; }

list_reasons() {
    local events uid object container reason
    tail -n 1 "$work/progress"
    events="$(list_events)" || return
    list_obstacles | while read -r uid object container reason; do
        echo "$object: $reason"
        events_of "$uid" 1 | sed "s|^|$object: event: |"
        [ "$container" = - ] || inspect logs "$object" --container "$container" --tail 1 2>/dev/null | sed "s|^|$object: log: |" || true
    done
}

# give_up MESSAGE: ends the script after a failed wait.
give_up() {
    explain >&2 || true
    say "to see more: $pasted_kube describe pods"
    fail "$1"
}

explain() {
    local events obstacles uid object container reason
    tail -n 5 "$work/progress"
    events="$(list_events)" && obstacles="$(list_obstacles)" || return
    if [ -z "$obstacles" ]; then
        echo "No pod waits. These are the newest warnings, and the end of a compute silo's log:"
        sed -n 's/^[^ ]* Warning /  event: /p' <<<"$events" | tail -n 10
        inspect logs deployment/compute --container silo --tail 15 2>&1 | sed 's/^/  log: /'
        return
    fi
    while read -r uid object container reason; do
        echo "$object: $reason"
        events_of "$uid" 10 | sed 's/^/  event: /'
        [ "$container" = - ] || inspect logs "$object" --container "$container" --tail 15 2>&1 | sed 's/^/  log: /'
    done <<<"$obstacles"
    advise "$obstacles"
}

advise() {
    [[ ! "$1" =~ ErrImage|ImagePull|InvalidImageName ]] || say "check the image's name, and that the cluster may reach its registry"
    [[ "$1" != *Insufficient* ]] || say "give the cluster more memory, cores or nodes"
    [[ "$1" != *" persistentvolumeclaim/"* ]] || say "a claim needs a default storage class that works: $pasted_kube get storageclasses"
    [[ "$1" != *"code 132"* ]] || say "code 132 is an illegal instruction: on Apple M4 or M5, try Docker Desktop"
    [[ "$1" != *" migrate migrate "* ]] || say "migrate needs the database: ${database_advice:-check that it runs, and can be reached}"
}
