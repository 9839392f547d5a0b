# shellcheck shell=bash disable=SC2154,SC2034
# Uses and disturbs the cluster while customers pay. They never repeat an acknowledged payment, and count what they find in final blocks.

built=bin/Release/net10.0

# The seconds by which scaling or a rollout may delay a payment: "When pods are lost" in deploy/kubernetes/README.md.
promised_wait=20

# check WHAT FUNCTION
check() {
    local start=$SECONDS
    "$2"
    printf 'ok  %4s s  %s\n' $((SECONDS - start)) "$1"
}

# disturb WHAT FUNCTION [SECONDS]: a check that also prints the longest wait of a payment, and fails if that is above a limit.
disturb() {
    local start=$SECONDS before slowest took
    before="$(wc -l <"$work/customers")"
    "$2"
    payments_go_on   # ends with a report from after the step
    payments_go_on   # ends when the payments of that report are final
    slowest="$(tail -n "+$((before + 1))" "$work/customers" | sed -n 's/^lately: .* \([0-9]*\) ms$/\1/p' | sort -n | tail -n 1)"
    [ -n "$slowest" ] || fail "the customers have not reported how long their payments took"
    took="the slowest payment took $((slowest / 1000)).$((slowest % 1000 / 100)) s"
    if [ $# -gt 2 ] && ((slowest > $3 * 1000)); then
        { tail -n "+$((before + 1))" "$work/customers" | grep '^trying again' || true; } >"$work/progress"
        give_up "$1, but $took, which is more than the $3 s that deploy/kubernetes/README.md promises"
    fi
    printf 'ok  %4s s  %s; %s\n' $((SECONDS - start)) "$1" "$took"
}

# status_of URL [OPTION...]: prints the status of an answer, whose body is then in $work/answer.
status_of() { curl --silent --show-error --max-time 30 --output "$work/answer" --write-out '%{http_code}' "$@" || true; }

# expect STATUS URL [OPTION...]
expect() {
    local status
    status="$(status_of "${@:2}")"
    [ "$status" = "$1" ] || fail "$2 answers $status instead of $1"
}

start_customers() {
    await "the former customers are deleted" kube delete pod customers --ignore-not-found --timeout 5m
    has_customers=true
    kube create --filename "$root/deploy/local/kubernetes/customers.yaml" >/dev/null
    await "pod/customers is ready" kube wait pod/customers --for condition=Ready --timeout 5m
    tar -c -f - -C "$root/src" BloomCoin.{Crowd,Client.Sample}/$built -C "$folder/network" treasury.key token |
        kube exec --stdin customers -- sh -c 'tar -x -f - && touch copied'
    payments_go_on
}

stop_customers() { kube exec customers -- sh -c 'kill 1'; }

phase_of_customers() { kube get pod customers --output 'jsonpath={.status.phase}'; }

# Sets made and final from the customers' newest report.
read_report() {
    kube logs customers >"$work/customers"
    made=0 final=0
    [[ "$(grep '^payments: ' "$work/customers" | tail -n 1)" =~ ([0-9]+)\ made,\ ([0-9]+)\ final ]] || return 0
    made="${BASH_REMATCH[1]}" final="${BASH_REMATCH[2]}"
}

has_more_final_than() {
    read_report
    [ "$(phase_of_customers)" = Running ] || fail "the customers have stopped: $(tail -n 1 "$work/customers")"
    tail -n 1 "$work/customers"
    [ "$final" -gt "$1" ]
}

payments_go_on() {
    read_report
    eventually "further payments are final" has_more_final_than "$made"
}

have_customers_ended() { [[ "$(phase_of_customers)" =~ Succeeded|Failed ]]; }

# The customers succeed if none of their payments is missing, and count a payment as often as it is final.
count_payments() {
    stop_customers
    eventually "the customers have ended" have_customers_ended
    read_report
    [[ "$(phase_of_customers)" = Succeeded && "$made" -gt 0 && "$made" -eq "$final" ]] ||
        fail "the customers made $made payments and found $final in final blocks: $(tail -n 1 "$work/customers")"
}

open_dashboard() {
    expect 200 "$node/" --noproxy '*'
    expect 401 "$node/dashboard/" --noproxy '*'
    expect 200 "$node/dashboard/" --noproxy '*' --user "any:$BLOOM_TOKEN"
    expect 200 "$node/dashboard/DashboardCounters" --noproxy '*' --user "any:$BLOOM_TOKEN"
}

query_grains() {
    kube exec customers -- dotnet "BloomCoin.Client.Sample/$built/BloomCoin.Client.Sample.dll" --blocks=1 >"$work/query"
    grep -q ', height [1-9]' "$work/query" || fail "the client has not printed the tip: $(<"$work/query")"
}

# silos [ROLE]: prints the pods of the silos, also those that are stopping.
silos() { kube get pods --selector "app.kubernetes.io/component in (${1:-compute,gateway})" --output name; }

has_pods() { [ "$(silos "$1" | wc -l)" -eq "$2" ]; }

scale_gateways() {
    local count
    for count in 3 1; do
        kube scale deployment/gateway --replicas $count >/dev/null
        wait_for_silos
    done
    eventually "two gateways have stopped" has_pods gateway 1
}

restart_silos() {
    local deployment
    for deployment in compute gateway; do
        kube rollout restart deployment/$deployment >/dev/null
        wait_for_silos
    done
    eventually "the former silos have stopped" has_pods compute,gateway 3
}

# Only the silo with the chain reports its height.
lose_chain() {
    local pod
    for pod in $(silos compute); do
        open_tunnel "$pod"
        expect 200 "$node/metrics" --noproxy '*'
        grep -q '^bloom_chain_height' "$work/answer" || continue
        kube delete "$pod" --force --grace-period 0 >/dev/null 2>&1 || fail "kubectl has not deleted $pod"
        payments_go_on
        wait_for_silos
        return
    done
    fail "no compute silo has the chain"
}

run_job() {
    local job="job/test-$1"
    kube delete "$job" --ignore-not-found >/dev/null
    kube create job "test-$1" --from "cronjob/$1" >/dev/null
    await "$job has ended" kube wait "$job" --for 'jsonpath={.status.conditions[0].status}=True' --timeout 5m
    [ "$(kube get "$job" --output 'jsonpath={.status.succeeded}')" = 1 ] || give_up "the $1 has failed: $(kube logs "$job")"
}

back_up() { run_job backup; }

# A restore forgets the payments after its backup, so this backup is of stopped silos. The customers go on trying meanwhile.
restore() {
    await "the silos have stopped" kube delete deployment compute gateway --cascade=foreground --timeout 10m
    run_job backup
    run_job restore
    start_silos
    eventually "the sealer goes on" kube exec deployment/compute --container silo -- bloom resume --yes   # as the operator
}

test_cluster() {
    [ -z "$entrance" ] || check "the entrance serves customers, and nothing of the operator's" open_entrance
    check "customers make 20 payments a second" start_customers
    check "the live view and the dashboard answer through the tunnel" open_dashboard
    check "a client in a pod queries the grains" query_grains
    [ -z "$entrance" ] || start_waiting
    read_report
    disturb "gateways scale to three, and back to one" scale_gateways $promised_wait
    disturb "all silos restart one after the other" restart_silos $promised_wait
    [ -z "$entrance" ] || check "the entrance has answered every waiting request meanwhile" count_waits
    disturb "the pod with the chain is lost" lose_chain
    disturb "a backup runs beside the silos" back_up
    disturb "all silos stop, and a backup is restored" restore
    check "each acknowledged payment is final exactly once" count_payments
    [ -z "$entrance" ] || check "a stream through the entrance has missed and repeated no payment" count_streamed
    has_customers=false
    kube delete pod customers --wait=false >/dev/null
    printf 'passed in %s s: %s payments, each final once\n' "$SECONDS" "$final"
}
