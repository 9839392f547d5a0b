# shellcheck shell=bash disable=SC2154,SC2034
# Creates the cluster, the image and the network, and starts the silos of overlays/local.

# The annotation by which a namespace names the network that this script has created for it.
mark=bloomcoin/trial-network

# The name of the kind cluster.
own=bloomcoin

# Sets the folder of the cluster, and the command that reaches it. A kind cluster has a kubeconfig of its own, so the user's stays as it is.
choose_cluster() {
    if [ -n "$context" ]; then
        folder="$root/data/kubernetes/context-${context//[^A-Za-z0-9_.-]/_}" kind_name="${context#kind-}"
        kubectl=(kubectl --context "$context" --namespace bloomcoin)
    else
        folder="$root/data/kubernetes/kind" kind_name="$own"
        kubectl=(kubectl --context "kind-$own" --kubeconfig "$folder/kubeconfig" --namespace bloomcoin)
    fi
}

# quote_commands ARGUMENT...: sets the commands for the user. A new terminal has neither this folder, nor this PATH and KUBECONFIG.
quote_commands() {
    local settings='' files file
    if [[ -n "$context" && -n "${KUBECONFIG-}" ]]; then
        IFS=: read -r -a files <<<"$KUBECONFIG"
        for file in "${files[@]}"; do settings+="${file:+:$(absolute "$file")}"; done
        settings="KUBECONFIG=$(quoted "${settings#:}") "
    fi
    pasted_kube="$settings$(quoted "$(absolute "$(type -P kubectl)")" "${kubectl[@]:1}")"
    pasted_again="$settings$(quoted "$root/dev" kubernetes "$@")"
    pasted_down="$settings$(quoted "$root/dev" kubernetes down)${context:+ --context $(quoted "$context")}"
    if $has_policies; then
        database_advice="if postgres-0 is ready, the cluster may enforce network policies wrongly. Try: $pasted_again --no-policies"
    fi
}

absolute() { if [[ "$1" == /* ]]; then echo "$1"; else echo "$PWD/$1"; fi; }

kube() { "${kubectl[@]}" "$@"; }

create_kind_cluster() {
    local clusters
    clusters="$(kind get clusters)"
    if ! grep -qx "$own" <<<"$clusters"; then
        kind create cluster --name "$own" --kubeconfig "$folder/kubeconfig"
    fi
    kind export kubeconfig --name "$own" --kubeconfig "$folder/kubeconfig"
}

network_id() { cksum <"$folder/network/network.json" | cut -d ' ' -f 1; }

# Sets has_namespace. Fails if the namespace has another network, whose silos and database this script must not touch.
check_namespace() {
    local found
    found="$(kube get namespace bloomcoin --ignore-not-found --output "jsonpath={.metadata.name} {.metadata.annotations.$mark}")"
    has_namespace=false
    [ -n "${found// /}" ] || return 0
    has_namespace=true
    [[ -f "$folder/network/network.json" && "$found" = "bloomcoin $(network_id)" ]] ||
        fail "the namespace bloomcoin of this cluster was not created with the keys in $folder, so nothing was changed"
}

# A new database gets a new network: the sealer of an old one would wait for its lost chain.
create_network() {
    bloom network new "$work/trial" --sealers 1 --coins 1000000 >/dev/null
    "$root/deploy/kubernetes/make-passwords" "$work/trial"
    [ ! -d "$folder/network" ] || mv "$folder/network" "$(mktemp -d "$folder/former.XXXXXX")"
    mv "$work/trial" "$folder/network"
}

# An old image of .NET can crash on a newer processor. Unlike docker build --pull, this goes on without a network.
pull_base_images() {
    local dotnet base
    dotnet="$(sed -n 's/^ARG DOTNET=//p' "$root/Dockerfile")"
    sed -n "s/[$]{DOTNET}/$dotnet/; s/^FROM \([^ ]*\).*/\1/p" "$root/Dockerfile" | uniq | while read -r base; do
        docker pull "$base" </dev/null || say "cannot pull $base, so the build takes the one that Docker has"
    done
}

# The tag names the content, so that only another image replaces the pods. An attestation would give each build another id.
build_image() {
    local id
    say "building the image; the first time, this takes some minutes"
    pull_base_images
    BUILDX_NO_DEFAULT_ATTESTATIONS=1 docker build --tag bloomcoin:dev "$root" ||
        fail "the build has failed. Code 137 means too little memory. With code 132 on Apple M4 or M5, try Docker Desktop"
    id="$(docker image inspect --format '{{.Id}}' bloomcoin:dev)"
    image="bloomcoin:dev-${id:7:12}"
    docker tag bloomcoin:dev "$image"
    narrate "kind has loaded the image" true load_image
}

# Docker from a snap may not write to temporary folders, so it gets a pipe.
load_image() {
    docker save "$image" bloomcoin:dev | cat >"$work/image.tar" && kind load image-archive "$work/image.tar" --name "$kind_name"
}

# Renders a copy of the overlay, so that the repository does not change.
render() {
    local overlays="$work/deploy/kubernetes/overlays"
    mkdir "$work/deploy"
    cp -R "$root/deploy/kubernetes" "$work/deploy"
    cp -R "$root/appsettings" "$work"
    rm -rf "$overlays/local/network"
    cp -R "$folder/network" "$overlays/local"
    mkdir "$overlays/trial"
    cat >"$overlays/trial/kustomization.yaml" <<END
namespace: bloomcoin
resources: [../local]
components: [../../components/reading-clients${entrance:+, ../../components/entrance}]
patches:
  - patch: '{ apiVersion: v1, kind: Namespace, metadata: { name: bloomcoin, annotations: { $mark: "$(network_id)" } } }'
END
    $has_policies || cat >>"$overlays/trial/kustomization.yaml" <<'END'
  - target: { kind: NetworkPolicy }
    patch: '{ apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: { name: any }, $patch: delete }'
END
    kubectl kustomize "$overlays/trial" >"$work/rendered.yaml" || fail "this kubectl cannot render the manifests; is it older than 1.30?"
}

wait_for_silos() {
    roll_out compute 600
    roll_out gateway 600
}

start_silos() {
    sed "s|image: bloomcoin:dev$|image: $image|" "$work/rendered.yaml" >"$work/manifests.yaml"
    kube apply --filename "$work/manifests.yaml" >/dev/null
    $has_policies || kube delete networkpolicies --all >/dev/null
    wait_for_silos
}

# open_tunnel TARGET: sets node to the URL of a silo's own port.
open_tunnel() {
    end "$tunnel"
    : >"$work/tunnel"
    "${kubectl[@]}" port-forward --address 127.0.0.1 "$1" :8080 >"$work/tunnel" &
    tunnel=$!
    eventually "the tunnel to $1 is open" is_tunnel_open
    is_tunnel_open   # sets node in this shell
}

is_tunnel_open() {
    [[ "$(<"$work/tunnel")" =~ 127\.0\.0\.1:[0-9]+ ]] && node="http://${BASH_REMATCH[0]}" && return
    kill -0 "$tunnel" 2>/dev/null || fail "kubectl has not opened the tunnel"
    return 1
}

# pay URL KEY: pays a coin to a key, and returns when that is final.
pay() { BLOOM_NODE="$1" await "a payment at $1 is final" bloom pay "$folder/network/treasury.key" "$2" 1; }

start_cluster() {
    mkdir -p "$folder"
    [ -n "$context" ] || create_kind_cluster
    check_namespace
    check_server
    $has_namespace || create_network
    [ -s "$folder/network/token" ] || fail "$folder/network has no passwords: see docs/changelog.md, or begin anew after $pasted_down"
    BLOOM_TOKEN="$(<"$folder/network/token")"
    export BLOOM_TOKEN
    render
    [ -n "$image" ] || build_image
    SECONDS=0 has_started=true
    say "starting PostgreSQL and the silos"
    start_silos
    await "the chain has begun" "$root/deploy/kubernetes/begin" "$folder/network" "${kubectl[@]:1}"
    open_tunnel deployment/compute
    pay "$node" "$folder/network/treasury.key"
    say "a payment is final, $SECONDS s after the start"
}

show_next_steps() {
    local key="$folder/network/treasury.key"
    cat <<END

The cluster runs. Open a tunnel to it, and leave that running:

  $pasted_kube port-forward deployment/compute 8080

  live view   http://127.0.0.1:8080/
  dashboard   http://127.0.0.1:8080/dashboard, with any user name and the password $BLOOM_TOKEN
  pay         $(quoted "$root/dev" bloom pay "$key" "$key" 1.5)
              pays yourself; any address can take the place of the second key
  delete it   $pasted_down
END
    [ -z "$entrance" ] || printf '\nCustomers open %s/wallet and %s/till.\n' "$entrance" "$entrance"
}

delete_cluster() {
    if [ -z "$context" ]; then
        mkdir -p "$folder"
        kind delete cluster --name "$own" --kubeconfig "$folder/kubeconfig"
    else
        check_namespace
        if $has_namespace; then await "the namespace is deleted" kube delete namespace bloomcoin; fi
    fi
}
