# shellcheck shell=bash
# Estimates what a cluster costs, in US dollars a month. README.md has the prices.

# estimate_costs PARAMETERS GATEWAYS BANDWIDTH: prints the usual cost, and that with all nodes and all gateways at their bandwidth limit.
estimate_costs() {
    jq --raw-output --argjson gateways "$2" --argjson bandwidth "$3" '
        (if .size == "trial" then { usual: 440, nodes: 2, node: 160, pools: [.systemPool] }
         else { usual: 2600, nodes: 8, node: 200, pools: [.systemPool, .computePool, .gatewayPool] } end) as $size
        | def with_nodes(count): $size.usual + (($size.pools | map(count) | add) - $size.nodes) * $size.node;
        "\(with_nodes(.min)) \(with_nodes(.max) + $gateways * $bandwidth * 350 / 1e6 + (.logGbPerDay // 0) * 90 | ceil)"' <<<"$1"
}

# show_costs PARAMETERS GATEWAYS BANDWIDTH
show_costs() {
    local costs usual worst
    costs="$(estimate_costs "$@")"
    read -r usual worst <<<"$costs"
    say "it costs an estimated $usual US dollars a month, or $((usual / 30)) a day, until you run deploy/azure/down"
    say "at worst, peers keep $2 gateways sending $(($3 / 1000)) kB/s each, and it costs $worst a month"
    say "\"What it costs\" in deploy/azure/README.md says how to change these limits, and how to keep floods of packets out"
}
