# shellcheck shell=bash disable=SC2154 # up sets folder, work, out and bloom
# Keeps the certificates and the sealer's key of a cluster current. The vault may have newer ones than the folder, which are never replaced.

# For each secret of the vault, the Kubernetes Secret and its key: overlays/aks/secrets.yaml.
declare -A copies=(
    [postgres-connection-string]=bloomcoin-secrets/postgres-connection-string [dashboard-token]=bloomcoin-secrets/dashboard-token
    [silo-crt]=bloomcoin-tls/silo.crt [silo-key]=bloomcoin-tls/silo.key [cluster-ca]=bloomcoin-tls/ca.crt
    [sealer-key]=bloomcoin-sealer/sealer.key
)

# The digests of the secrets that the vault has, by their names.
declare -A in_vault=()

# The Azure CLI changes the ends of lines.
digest() { tr -d '[:space:]' | sha256sum | cut -c 1-64; }

read_secret() { az keyvault secret show --vault-name "${out[keyVaultName]}" --name "$1" --query value --output tsv; }

# Only the list tells a missing secret from a call that has failed.
read_vault() {
    local names secret
    names="$(retry az keyvault secret list --vault-name "${out[keyVaultName]}" --query '[].name' --output tsv)"
    for secret in $names; do
        [ -z "${copies[$secret]-}" ] || in_vault[$secret]="$(retry read_secret "$secret" | digest)"
    done
}

# is_uploaded SECRET FILE
is_uploaded() { [ -f "$2" ] && [ "${in_vault[$1]-}" = "$(digest <"$2")" ]; }

# upload SECRET FILE
upload() {
    if is_uploaded "$@"; then return; fi
    retry az keyvault secret set --vault-name "${out[keyVaultName]}" --name "$1" --file "$2" --output none
    in_vault[$1]="$(digest <"$2")"
}

new_key() { openssl genpkey -algorithm ec -pkeyopt ec_paramgen_curve:P-256; }

# lasts NAME DAYS: succeeds if a certificate exists, and is valid for so long.
lasts() { [ -f "$folder/tls/$1.crt" ] && openssl x509 -in "$folder/tls/$1.crt" -noout -checkend $(($2 * 86400)) >/dev/null; }

# issue NAME USAGE: creates a certificate for a year, unless the present one lasts for half of that.
issue() {
    local tls="$folder/tls"
    if lasts "$1" 183; then return; fi
    if [ ! -f "$tls/$1.key" ]; then
        new_key >"$work/$1.key"
        mv "$work/$1.key" "$tls"
    fi
    openssl req -new -key "$tls/$1.key" -subj "/CN=$1" |
        openssl x509 -req -CA "$tls/ca.crt" -CAkey "$tls/ca.key" -CAcreateserial -days 365 -out "$work/$1.crt" \
            -extfile <(echo "extendedKeyUsage=$2")
    mv "$work/$1.crt" "$tls"
}

# A renewed CA keeps its key and its name, so silos with the old and the new certificates accept each other.
renew_certificates() {
    if [ -n "${in_vault[silo-crt]-}" ] && ! { lasts ca 1 && lasts silo 1; }; then touch "$folder/restart-together"; fi
    if ! lasts ca 730; then
        openssl req -x509 -key "$folder/tls/ca.key" -days 3650 -subj "/CN=bloomcoin cluster CA" -addext keyUsage=critical,keyCertSign \
            -out "$work/ca.crt"
        mv "$work/ca.crt" "$folder/tls"
    fi
    issue silo serverAuth,clientAuth
    issue app clientAuth
}

# Creates, renews and uploads the certificates of docs/security.md. The key of the CA stays on this machine.
update_certificates() {
    local tls="$folder/tls"
    read_vault
    if [ ! -d "$tls" ]; then
        mkdir "$work/tls"
        new_key >"$work/tls/ca.key"
        touch "$work/tls/new"
        mv "$work/tls" "$tls"
    fi

    if [ ! -f "$tls/new" ] && [ -n "${in_vault[silo-key]-}" ] && ! is_uploaded silo-key "$tls/silo.key"; then
        say "the silos' key in the vault is not $tls/silo.key, so up leaves the certificates, and their renewal, to you"
        return
    fi
    if [ -f "$tls/ca.key" ]; then
        renew_certificates
    elif ! lasts silo 183; then
        say "to renew the certificates, put ca.key back into $tls, and run up again"
    fi
    upload cluster-ca "$tls/ca.crt"
    upload silo-crt "$tls/silo.crt"
    upload silo-key "$tls/silo.key"
    rm -f "$tls/new"
    say "the silos' certificate expires on $(openssl x509 -in "$tls/silo.crt" -noout -enddate | cut -d = -f 2): run up again before that"
}

# standing_of FILE: prints what a key is in the folder's definition: current, retired or unknown.
standing_of() {
    "${bloom[@]}" address "$1" --json </dev/null | jq --raw-output --slurpfile network "$folder/network/network.json" '
        (.address | ascii_downcase) as $key | $network[0] | [(., .changes[]?) | .sealers // empty | any(ascii_downcase == $key)]
        | if last then "current" elif any then "retired" else "unknown" end'
}

# Replaces only a retired key. A key that the definition does not know may be newer than the definition.
update_sealer_key() {
    local file="$folder/network/sealer-1.key" ours theirs=retired
    if [ -f "$file" ] && ! is_uploaded sealer-key "$file"; then
        ours="$(standing_of "$file")"
        if [ -n "${in_vault[sealer-key]-}" ]; then
            retry read_secret sealer-key >"$work/vault.key"
            theirs="$(standing_of "$work/vault.key")"
            rm "$work/vault.key"
        fi
        if [ "$ours $theirs" = "current retired" ]; then
            upload sealer-key "$file"
        else
            say "$file is not uploaded: in network.json that key is $ours${in_vault[sealer-key]:+, and the key in the vault is $theirs}"
        fi
    fi
    [ -n "${in_vault[sealer-key]-}" ] || fail "the vault has no sealer's key: put the current one at $file"
}

# Prints a value that changes with any secret of the silos.
digest_of_vault() { printf '%s\n' "${in_vault[@]}" | LC_ALL=C sort | digest; }

# The driver copies the vault every two minutes. A pod that starts before that gets the old secrets, and keeps them.
has_cluster_secrets() {
    local secret copy
    for secret in "${!in_vault[@]}"; do
        copy="$(kube get secret "${copies[$secret]%/*}" --output json |
            jq --raw-output --arg key "${copies[$secret]#*/}" '.data[$key] | @base64d' | digest)" || return
        [ "$copy" = "${in_vault[$secret]}" ] || { echo "secret/${copies[$secret]%/*} still has the old $secret" && return 1; }
    done
}

# Restarts the silos if the vault has changed since they started, whoever has changed it.
follow_vault() {
    if digest_of_vault | cmp --silent - "$folder/started-with"; then return; fi
    await "the secrets of the vault have reached the cluster" poll has_cluster_secrets
    if [ -f "$folder/restart-together" ]; then
        say "restarting all silos at once, because new silos cannot join those with the old certificate"
        await "the old silos have stopped" kube delete pods --selector 'app.kubernetes.io/component in (compute, gateway)'
    else
        kube rollout restart deployment/compute deployment/gateway
    fi
    digest_of_vault | save started-with
    rm -f "$folder/restart-together"
}

# For deploy/kubernetes/client/pod-with-tls.yaml.
share_client_certificate() {
    [ -f "$folder/tls/app.crt" ] && is_uploaded cluster-ca "$folder/tls/ca.crt" || return 0
    kube create secret generic bloomcoin-client-tls --dry-run=client --output yaml \
        "--from-file=$folder/tls/"{app.crt,app.key,ca.crt} >"$work/client.yaml"
    kube apply --filename "$work/client.yaml"
}
