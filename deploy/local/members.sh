# shellcheck shell=bash disable=SC2154 # cluster sets the variables
# The members of ./dev cluster: its silos, the other nodes of the demo network, and the light peers. The folder run says which there are.

demo="$folder/demo"
other_nodes=(node-2 node-3)
all_gateways=(gateway-{1..8})

is_demo() { [ -e "$folder/run/is-demo" ]; }

gateways() {
    local name
    for name in "${all_gateways[@]}"; do
        [[ "$name" != gateway-1 && ! -e "$folder/run/$name.wanted" ]] || echo "$name"
    done
}

members() {
    printf '%s\n' compute-1 compute-2
    gateways
    ! is_demo || printf '%s\n' "${other_nodes[@]}"
}

# ports NAME: prints a member's ports for peers, HTTP, other silos and client applications.
ports() {
    local first step=1
    case "$1" in
        compute-?) first=$((port + ${1#*-})) step=4 ;;
        gateway-[12]) first=$((port + 2 + ${1#*-})) step=4 ;;
        node-?) first=$((port + 11 + 4 * ${1#*-})) ;;
        gateway-?) first=$((port + 15 + 4 * ${1#*-})) ;;
    esac
    if [[ "$1" = gateway-1 && -e "$folder/run/default-ports" ]]; then
        echo 8333 8080 $((first + 2 * step)) 30000
    else
        echo "$first" $((first + step)) $((first + 2 * step)) $((first + 3 * step))
    fi
}

# peer_address NAME: prints where a member listens for peers.
peer_address() {
    local all
    all="$(ports "$1")"
    echo "127.0.0.1:${all%% *}"
}

# url NAME: prints the URL of a member's pages.
url() {
    local http
    read -r _ http _ < <(ports "$1")
    echo "http://127.0.0.1:$http"
}

# Makes the demo network and its database once. A chain begins only once, so a network of which no member has data is replaced.
make_demo() {
    has_database demo || compgen -G "$folder/node-?" >/dev/null || rm -rf "$demo"
    { [ -d "$demo" ] && has_database demo; } || new_database demo
    [ ! -d "$demo" ] || return 0
    rm -rf "$folder/run/demo" "$folder"/node-?
    dotnet "$bloom" network new "$folder/run/demo" "@$root/deploy/local/demo-network.rsp" >"$folder/logs/demo.log" 2>&1 ||
        fail "the demo network could not be made: see $folder/logs/demo.log"
    mv "$folder/run/demo" "$demo"
}

start_member() {
    local name="$1" peers http silo client
    read -r peers http silo client < <(ports "$name")
    # The light peers have other loopback addresses, and must count as strangers.
    local settings=(
        "--Bloom:Cluster:SiloName=$name" "--Bloom:DataDirectory=$folder/$name" "--Bloom:Gateway:Listen=127.0.0.1:$peers"
        "--Bloom:Http:Listen=127.0.0.1:$http" "--Bloom:Cluster:SiloPort=$silo" "--Bloom:Cluster:ClientPort=$client"
        '--Bloom:Gateway:Trusted=127.0.0.0/16,::1/128' "--Bloom:Gateway:MaxConnections=$((most_peers + 1000))"
    )
    ! is_demo || settings+=("--Bloom:Network=$demo/network.json" --Bloom:Gateway:MaxPeers=0)
    case "$name" in
        node-2) settings+=("--Bloom:Mining:KeyFile=$demo/sealer-2.key") ;;
        node-3) settings+=("--Bloom:Mining:KeyFile=$demo/sealer-3.key" "--Bloom:Gateway:Connect=$(peer_address node-2)") ;;
        *) mapfile -t -O "${#settings[@]}" settings < <(silo_settings "$name") ;;
    esac
    OTEL_METRIC_EXPORT_INTERVAL="${OTEL_METRIC_EXPORT_INTERVAL:-5000}" launch "$name" dotnet "$node" "${settings[@]}"
}

# silo_settings NAME: prints the settings that only silos have, one in a line. In the demo network the cluster is the first sealer.
silo_settings() {
    local role=Gateway database=postgres
    [[ "$1" != compute-* ]] || role=Compute
    if is_demo; then
        database=demo
        [ "$role" = Gateway ] || echo "--Bloom:Mining:KeyFile=$demo/sealer-1.key"
        [ "$role" = Compute ] || echo "--Bloom:Gateway:Connect=$(peer_address node-2),$(peer_address node-3)"
    fi
    printf '%s\n' "--Bloom:Roles=$role" --Bloom:Storage:Provider=PostgreSql \
        "--Bloom:Storage:ConnectionString=Host=127.0.0.1;Port=$port;Username=postgres;Database=$database;Passfile=$password_file"
    cat "$folder/run/arguments"
}

# state_of NAME: prints stopped, starting (its port is not open yet), no answer, ready, or unready followed by lines with the reasons.
state_of() {
    local answer code=0 refused=7
    runs "$1" || {
        echo stopped
        return
    }
    answer="$(curl -s -m 5 --noproxy '*' -w '\n%{http_code}' "$(url "$1")/health/ready")" || code=$?
    case "${answer##*$'\n'}" in
        200) echo ready ;;
        503) printf 'unready\n%s\n' "${answer%$'\n'*}" ;;
        *) if [ "$code" = "$refused" ]; then echo starting; else echo 'no answer'; fi ;;
    esac
}

is_ready() { [ "$(state_of "$1")" = ready ]; }

is_ready_or_gone() { gone "$1" || is_ready "$1"; }

# plan_peers [COUNT]: tells the light peers how many they are, and which gateways they may dial.
plan_peers() {
    local count="${1-}" name plan="$folder/run/peers"
    [ -n "$count" ] || read -r count _ <"$plan"
    for name in $(gateways); do count+=" $(peer_address "$name" | cut -d: -f2)"; done
    echo "$count" >"$plan.$$"
    mv "$plan.$$" "$plan"
}

# peers_of GATEWAY: prints the number of its connections, or - if it does not answer.
peers_of() {
    { curl -s -m 5 --noproxy '*' "$(url "$1")/metrics" || true; } |
        awk '/^bloom_gateway_connections[{ ]/ { sub(/^.*}/, "-"); sum += $2; seen = 1 } END { print seen ? sum : "-" }'
}
