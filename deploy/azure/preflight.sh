# shellcheck shell=bash
# Finds out, before up spends anything, which sizes a region gives the subscription, and whether it would refuse a cluster.
# PARAMETERS are those of main.bicep, and OFFERS is what read_offers prints. Both are JSON.

# Definitions for jq, whose input is the offers. The CLI prints the numbers of quotas as strings.
# AKS upgrades one pool at a time, and adds up to a third of its nodes meanwhile. The version of PostgreSQL is that of postgres.bicep.
# shellcheck disable=SC2016
rules='
    def named($name): map(select((.name | .value? // . | ascii_downcase) == ($name | ascii_downcase)))[0];
    def is_refused: . == null or any(.restrictions[]?; .type == "Location");
    def zones: [.locationInfo[]?.zones[]?] - [.restrictions[]? | select(.type == "Zone") | .restrictionInfo.zones[]?];
    def processor: .capabilities | named("CpuArchitectureType").value // "x64";
    def free: . // {} | (.limit // 0 | tonumber) - (.currentValue // 0 | tonumber);
    def pool_names: "systemPool", (select(.size != "trial") | "computePool", "gatewayPool");

    def node_obstacles($wanted):
        def upgrades: $wanted.automaticUpgrades != false;
        def cores: (map(.min * .cores) | add) + if upgrades then map((.min / 3 | ceil) * .cores) | max else 0 end;
        def lacks($quota; $what):
            cores as $needed | select(($quota | free) < $needed)
            | "the quota of \($what) has \($quota | free) cores left; "
                + "the cluster \(if upgrades then "and its upgrades need" else "needs" end) \($needed)";
        . as { $sizes, $quotas }
        | [$wanted[$wanted | pool_names] | .size as $size | .offer = ($sizes | named($size))]
        | (unique_by(.size)[]
            | if .offer | is_refused then "the subscription cannot have nodes of the size \(.size) there"
              elif (.offer | processor | ascii_downcase) != "x64" then
                  "nodes of the size \(.size) have \(.offer | processor) processors, but up builds the image for x64"
              elif $wanted.size != "trial" and (.offer | zones | length) < 3 then "nodes of the size \(.size) are not in all three zones"
              else empty end),
          (map(select(.offer | is_refused | not) | .cores = (.offer.capabilities | named("vCPUs").value | tonumber))
            | select(length > 0)
            | (group_by(.offer.family)[] | .[0].offer.family as $family | lacks($quotas | named($family); $family)),
              lacks($quotas | named("cores"); "all families together"));

    def database_sizes($tier): [.database.supportedServerEditions[]? | select(.name == $tier) | .supportedServerSkus[]?];
    def database_obstacles($wanted):
        def supports($feature): any(.database.supportedFeatures[]?; .name == $feature and .status == "Enabled");
        if supports("OfferRestricted") or (.database.supportedServerEditions | length) == 0 then
            "the subscription cannot have PostgreSQL there\(if .database.reason then ": " + .database.reason else "" end)"
        else
            (select(all(.database.supportedServerVersions[]?; .name != "17")) | "PostgreSQL 17 is not offered"),
            (select(database_sizes($wanted.postgresTier) | named($wanted.postgresSize) == null)
                | "PostgreSQL is not offered as \($wanted.postgresTier) \($wanted.postgresSize)"),
            (select($wanted.size != "trial" and (supports("ZoneRedundantHa") | not))
                | "PostgreSQL is not offered with a standby in another zone")
        end;'

# check_region REGION: prints why it cannot be used. The address for peers spans three zones in both sizes.
check_region() {
    az account list-locations --output json | jq --raw-output --arg region "$1" '
        map(select(.name == $region))[0]
        | if . == null then "the subscription has no region \($region): az account list-locations lists them"
          elif (.availabilityZoneMappings | length) < 3 then "\($region) has fewer than three availability zones"
          else empty end'
}

# read_offers REGION: prints the sizes of nodes, the quotas of cores, and what PostgreSQL is offered as.
read_offers() {
    local provider sizes quotas database
    # A new subscription shows no quotas and offers before this. It is free.
    for provider in Compute DBforPostgreSQL; do register "$provider" >&2; done
    sizes="$(az vm list-skus --location "$1" --resource-type virtualMachines --all --output json)"
    quotas="$(az vm list-usage --location "$1" --output json)"
    database="$(az postgres flexible-server list-skus --location "$1" --only-show-errors --output json)"
    jq --slurp --compact-output '{ sizes: .[0], quotas: .[1], database: (.[2][0] // {}) }' <<<"$sizes$quotas$database"
}

# choose_sizes OFFERS PARAMETERS OWN: prints the parameters that must change for the cluster to fit. Those in OWN are the user's, and stay.
# The other sizes have as many cores and as much memory, and processors for the same image. One family for all pools is tried first,
# then every mix of the three with the most quota. Azure retires the series of a trial's database, so that one can get another tier.
choose_sizes() {
    jq --compact-output --argjson wanted "$2" --argjson own "$3" "$rules"'
        def similar($cores): map(select(.name | test("^Standard_D\($cores)a?d?s_v[4-9]$"; "i")))
            | sort_by((.name[-1:] | tonumber | if . < 5 then 20 - . else . end), .name);
        def pools($names; $sizes): [$names, $sizes] | transpose | map({ (.[0]): { size: .[1] } }) | add // {};

        . as { $quotas }
        | [$wanted | pool_names | select($own[.] == null)] as $open
        | (.sizes | similar(4) | map(select((is_refused | not) and ($wanted.size == "trial" or (zones | length) >= 3))
            | .family as $family | .free = ($quotas | named($family) | free) | select(.free > 0))) as $others
        | ($others | sort_by(-.free)[:3] | map(.name)) as $largest
        | { sizes: ($others + [.sizes | named($wanted[$wanted | pool_names].size) // empty]) } as $few
        | ($few + { quotas: [$quotas | named("cores", $few.sizes[].family) // empty] }) as $few
        | def families: {}, ($others[].name as $size | pools($open; $open | map($size))),
            pools($open; $open | map($largest) | combinations);
          def upgrades: {}, (select($wanted.size == "trial" and $own.automaticUpgrades == null) | { automaticUpgrades: false });
          def database: select($own.postgresSize == null and ($own.postgresTier // "GeneralPurpose") == "GeneralPurpose")
            | select(database_sizes($wanted.postgresTier) | named($wanted.postgresSize) == null)
            | database_sizes("GeneralPurpose") | similar(if $wanted.size == "trial" then 2 else 4 end)
            | { postgresTier: "GeneralPurpose", postgresSize: (.[0].name // empty) };
        (first(upgrades as $upgrades | families + $upgrades | select(. as $change | $few | [node_obstacles($wanted * $change)] == []))
            // last(upgrades)) + (database // {})' <<<"$1"
}

# find_obstacles OFFERS PARAMETERS: prints one line for each reason why the region would refuse the cluster.
find_obstacles() { jq --raw-output --argjson wanted "$2" "$rules"' node_obstacles($wanted), database_obstacles($wanted)' <<<"$1"; }

# check_parameters PARAMETERS: prints one line for each that would fail only after other resources exist. cluster.bicep has the pods' range.
check_parameters() {
    jq --raw-output '
        def overlaps_pods: [splits("[./]") | tonumber] | pow(2; 32 - ([.[4], 15] | min)) as $block
            | (reduce .[:4][] as $byte (0; . * 256 + $byte) / $block | floor) == ((10 * 256 + 244) * 65536 / $block | floor);
        (select(.peerAddress == false) | "up needs the static address for peers: remove peerAddress"),
        (.addressSpace // empty | select((test("^([0-9]{1,3}[.]){3}[0-9]{1,3}/(1?[0-9]|20)$") | not) or overlaps_pods)
            | "addressSpace must be /20 or larger, and outside of 10.244.0.0/15")' <<<"$1"
}

# Prints the program that can build an image on this machine. Docker can be installed without an engine that the user may use.
find_builder() {
    local builder
    for builder in docker podman; do
        if "$builder" info >/dev/null 2>&1; then
            echo "$builder"
            return
        fi
    done
    return 1
}

# ask_azure PATH: prints the answer of the Resource Manager, or an empty object: a warning is not worth a failure.
ask_azure() { az_once rest --method get --url "https://management.azure.com/$1" --output json 2>/dev/null || echo '{}'; }

# find_warnings SUBSCRIPTION REGION PARAMETERS: prints one line for each thing that may stop up or the cluster after the billing has begun.
find_warnings() {
    local can_build=true offer rights addresses
    find_builder >/dev/null || can_build=false
    offer="$(ask_azure "subscriptions/$1?api-version=2022-12-01")"
    rights="$(ask_azure "subscriptions/$1/providers/Microsoft.Authorization/permissions?api-version=2022-04-01")"
    addresses="$(ask_azure "subscriptions/$1/providers/Microsoft.Network/locations/$2/usages?api-version=2024-05-01")"
    jq --raw-output --slurp --argjson wanted "$3" --argjson can_build "$can_build" "$rules"'
        def assigns_roles: any(.[]?; . as $action | "Microsoft.Authorization/roleAssignments/write"
            | test("^\($action | gsub("[*]"; ".*"))$"; "i"));
        . as [{ subscriptionPolicies: $offer }, { value: $rights }, { value: $addresses }]
        | (select($can_build | not)
            | if $offer.spendingLimit == "On" or ($offer.quotaId // "" | test("^(FreeTrial|AzureForStudents|Sponsored|MSDN)"))
              then "this subscription runs on credits, which exclude ACR Tasks" else "some subscriptions lack ACR Tasks" end
            | "\(.). The image then needs Docker or Podman, and neither works on this machine"),
          (select($offer.spendingLimit == "On") | "the subscription has a spending limit: Azure stops the cluster when it is reached"),
          ($rights // empty | select(any(.[]; (.actions | assigns_roles) and (.notActions | assigns_roles | not)) | not)
            | "you may not assign roles in this subscription, which the deployment does: you need Owner, or Role Based Access Control "
                + "Administrator"),
          ((if $wanted.size == "trial" then 2 else 3 end) as $needed | $addresses // [] | named("PublicIPAddresses") // empty | free
            | select(. < $needed) | "the quota of public addresses has \(.) left; the cluster needs \($needed)")' \
        <<<"$offer$rights$addresses" || true
}

# describe_disk PARAMETERS. Azure gives IOPS by the size. A payment needs 40 and the commits 100 (docs/operations.md, "Which disk").
describe_disk() {
    jq --raw-output '
        (.postgresStorageGb // if .size == "trial" then 32 else 256 end) as $size
        | { "32": 120, "64": 240, "128": 500, "256": 1100, "512": 2300, "1024": 5000 }["\($size)"] // empty
        | ((. - 100) / 40 | floor) as $rate
        | "a disk of \($size) GiB has \(.) IOPS: payments slow down to \(if $rate > 0 then "about \($rate)" else "under 1" end) a second "
            + "when the chain has outgrown the memory of the database. Raise postgresStorageGb for more"' <<<"$1"
}
