# shellcheck shell=bash
# Finds out, before up spends anything, whether a region would refuse a cluster.
# Each function that begins with check_ takes the region and the parameters of main.bicep as JSON, and prints one line for each obstacle.

# The pools that a deployment creates.
pools='[.systemPool] + if .size == "trial" then [] else [.computePool, .gatewayPool] end'

# The address for peers spans three zones in both sizes.
check_region() {
    az account list-locations --output json | jq --raw-output --arg region "$1" '
        map(select(.name == $region))[0]
        | if . == null then "the subscription has no region \($region): az account list-locations lists them"
          elif (.availabilityZoneMappings | length) < 3 then "\($region) has fewer than three availability zones"
          else empty end'
}

# AKS upgrades one pool at a time, and adds up to a third of its nodes meanwhile. The CLI prints the numbers of quotas as strings.
check_nodes() {
    local sizes quotas
    sizes="$(az vm list-skus --location "$1" --resource-type virtualMachines --all --output json)"
    quotas="$(az vm list-usage --location "$1" --output json)"
    jq --raw-output --slurp --argjson wanted "$2" '
        def named($name): map(select((.name | .value? // . | ascii_downcase) == ($name | ascii_downcase)))[0];
        def is_refused: . == null or any(.restrictions[]?; .type == "Location");
        def zones: [.locationInfo[]?.zones[]?] - [.restrictions[]? | select(.type == "Zone") | .restrictionInfo.zones[]?];
        def upgrades: $wanted.automaticUpgrades != false;
        def cores: (map(.min * .cores) | add) + if upgrades then map((.min / 3 | ceil) * .cores) | max else 0 end;
        def lacks($quota; $what):
            cores as $needed | ($quota // {} | (.limit // 0 | tonumber) - (.currentValue // 0 | tonumber)) as $free
            | select($free < $needed)
            | "the quota of \($what) has \($free) cores left; "
                + "the cluster \(if upgrades then "and its upgrades need" else "needs" end) \($needed)";

        . as [$sizes, $quotas]
        | ($wanted | '"$pools"' | map(.size as $size | .offer = ($sizes | named($size)))) as $pools
        | ($pools | unique_by(.size)[]
            | if .offer | is_refused then "the subscription cannot have nodes of the size \(.size) there"
              elif $wanted.size != "trial" and (.offer | zones | length) < 3 then "nodes of the size \(.size) are not in all three zones"
              else empty end),
          ($pools | map(select(.offer | is_refused | not) | .cores = (.offer.capabilities | named("vCPUs").value | tonumber))
            | select(length > 0)
            | (group_by(.offer.family)[] | .[0].offer.family as $family | lacks($quotas | named($family); $family)),
              lacks($quotas | named("cores"); "all families together"))' <<<"$sizes$quotas"
}

# The version is that of modules/postgres.bicep.
check_database() {
    az postgres flexible-server list-skus --location "$1" --only-show-errors --output json | jq --raw-output --argjson wanted "$2" '
        def supports($feature): any(.supportedFeatures[]?; .name == $feature and .status == "Enabled");
        .[0] // {}
        | if supports("OfferRestricted") or (.supportedServerEditions | length) == 0 then
              "the subscription cannot have PostgreSQL there\(if .reason then ": " + .reason else "" end)"
          else
              (select(all(.supportedServerVersions[]?; .name != "17")) | "PostgreSQL 17 is not offered"),
              (select(all(.supportedServerEditions[] | select(.name == $wanted.postgresTier) | .supportedServerSkus[]?;
                          (.name | ascii_downcase) != ($wanted.postgresSize | ascii_downcase)))
                  | "PostgreSQL is not offered as \($wanted.postgresTier) \($wanted.postgresSize)"),
              (select($wanted.size != "trial" and (supports("ZoneRedundantHa") | not))
                  | "PostgreSQL is not offered with a standby in another zone")
          end'
}

# find_obstacles REGION PARAMETERS: prints one line for each reason why the region would refuse the cluster.
find_obstacles() {
    local provider region
    region="$(check_region "$1")"
    if [ -n "$region" ]; then
        printf '%s\n' "$region"
        return
    fi

    # A new subscription shows no quotas and offers before this. It is free.
    for provider in Compute DBforPostgreSQL; do az provider register --namespace "Microsoft.$provider" --wait >&2; done
    check_nodes "$1" "$2"
    check_database "$1" "$2"
}
