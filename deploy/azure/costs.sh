# shellcheck shell=bash
# Estimates what a cluster costs, in US dollars for a month of 730 hours, without taxes and discounts. The prices are rounded pay-as-you-go
# list prices, not from a bill or a current price list. Regions differ by a fifth.
#
#   usual cost                      assumed price                                          trial        production
#   nodes with their disks          0.21 an hour for D4as_v5, 0.27 for D4ds_v5             320 for two  1 600 for eight
#   PostgreSQL with its storage     0.08 an hour for B2s, 0.38 for D4ds_v5 or its standby  60           600
#   AKS                             0.10 an hour in the tier Standard                      0            70
#   addresses, load balancer, private endpoint, registry                                   40           100
#   logs and metrics                by their amount                                        20           50 to 200
#
#   at most, in addition
#   traffic to peers                350 for 1 MB/s: 0.10 a GB, and a third for headers     315          84 000
#   further nodes                   as above                                               none         3 000 for 15
#   logs                            3 a GB                                                 90           no limit, and not counted
#
# The traffic is that of 3 gateways of 300 kB/s, or of 12 of 20 MB/s. A flood of incoming packets is not counted. It costs about 5 for each
# TB at the load balancer, and TCP's replies count as traffic.

# estimate_costs PARAMETERS GATEWAYS BANDWIDTH: prints the usual cost, and that with all nodes and all gateways at their bandwidth limit.
estimate_costs() {
    jq --raw-output --argjson gateways "$2" --argjson bandwidth "$3" '
        (if .size == "trial" then { usual: 440, nodes: 2, node: 160, pools: [.systemPool] }
         else { usual: 2600, nodes: 8, node: 200, pools: [.systemPool, .computePool, .gatewayPool] } end) as $size
        | def with_nodes(count): $size.usual + (($size.pools | map(count) | add) - $size.nodes) * $size.node;
        "\(with_nodes(.min)) \(with_nodes(.max) + $gateways * $bandwidth * 350 / 1e6 + (.logGbPerDay // 0) * 90 | ceil)"' <<<"$1"
}

# show_costs PARAMETERS GATEWAYS BANDWIDTH ENTRANCE
show_costs() {
    local costs usual worst
    costs="$(estimate_costs "$@")"
    read -r usual worst <<<"$costs"
    say "it costs an estimated $usual US dollars a month, or $((usual / 30)) a day, until you run deploy/azure/down"
    if [ -z "$4" ]; then
        say "at worst, peers keep $2 gateways sending $(($3 / 1000)) kB/s each, and it costs $worst a month"
    else
        say "with the entrance, the worst cost has no bound: everybody can download from $4, and nothing limits that traffic"
        say "peers alone can keep $2 gateways sending $(($3 / 1000)) kB/s each, which makes it $worst a month"
    fi
    say "\"What it costs\" in deploy/azure/README.md says how to change these limits, and how to keep floods of packets out"
}
