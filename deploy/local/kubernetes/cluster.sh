# shellcheck shell=bash disable=SC2154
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
        kubectl=(kubectl --kubeconfig "$folder/kubeconfig" --context "kind-$own" --namespace bloomcoin)
    fi
    require kubectl https://kubernetes.io/docs/tasks/tools/
    if [[ -z "$context" || (-z "$image" && "$verb" != down) ]]; then
        require kind https://kind.sigs.k8s.io
        require docker https://docs.docker.com/get-docker/
        docker info >/dev/null || fail "Docker does not run, or you may not use it"
    fi
}

require() { command -v "$1" >/dev/null || fail "$1 is missing; $2 says how to install it"; }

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
    bloom network new "$work/trial" --sealers 1 --coins 1000000 --min-block-time 200ms >/dev/null
    [ ! -d "$folder/network" ] || mv "$folder/network" "$(mktemp -d "$folder/former.XXXXXX")"
    mv "$work/trial" "$folder/network"
}

# The tag names the content, so that another image replaces the pods.
build_image() {
    local id
    say "building the image; the first time, this takes some minutes"
    docker build --tag bloomcoin:dev "$root"
    id="$(docker image inspect --format '{{.Id}}' bloomcoin:dev)"
    image="bloomcoin:dev-${id:7:12}"
    docker tag bloomcoin:dev "$image"
    kind load docker-image "$image" bloomcoin:dev --name "$kind_name"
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
    kubectl kustomize "$overlays/trial" | sed "s|image: bloomcoin:dev$|image: $image|" >"$work/manifests.yaml"
}

wait_for_silos() {
    local deployment
    for deployment in compute gateway; do
        kube rollout status "deployment/$deployment" --timeout 10m >/dev/null ||
            fail "the silos are not ready; see why: ${kubectl[*]} describe pods"
    done
}

start_silos() {
    kube apply --filename "$work/manifests.yaml" >/dev/null
    wait_for_silos
}

# open_tunnel TARGET: sets node to the URL of a silo's own port.
open_tunnel() {
    end "$tunnel"
    : >"$work/tunnel"
    "${kubectl[@]}" port-forward --address 127.0.0.1 "$1" :8080 >"$work/tunnel" &
    tunnel=$!
    eventually "the tunnel to $1 is open" is_tunnel_open
}

is_tunnel_open() {
    [[ "$(<"$work/tunnel")" =~ 127\.0\.0\.1:[0-9]+ ]] && node="http://${BASH_REMATCH[0]}" && return
    kill -0 "$tunnel" 2>/dev/null || fail "kubectl has not opened the tunnel"
    return 1
}

# pay URL KEY: pays a coin to a key, and returns when that is final.
pay() { BLOOM_NODE="$1" bloom pay "$folder/network/treasury.key" "$2" 1 --wait >/dev/null; }

start_cluster() {
    mkdir -p "$folder"
    [ -n "$context" ] || create_kind_cluster
    check_namespace
    [ -n "$image" ] || build_image
    $has_namespace || create_network
    SECONDS=0
    say "starting PostgreSQL and the silos"
    render
    start_silos
    open_tunnel deployment/compute
    pay "$node" "$folder/network/treasury.key" || fail "no payment has become final; see why: ${kubectl[*]} logs deployment/compute"
    say "a payment is final, $SECONDS s after the start"
}

show_next_steps() {
    cat <<END

The cluster runs. Open a tunnel to it, and leave that running:

 $(printf ' %q' "${kubectl[@]}") port-forward deployment/compute 8080

  live view   http://127.0.0.1:8080/
  dashboard   http://127.0.0.1:8080/dashboard, with any user name and the password $BLOOM_TOKEN
  pay         ./dev bloom pay ${folder#"$root/"}/network/treasury.key ADDRESS 1.5 --wait
  delete it   ./dev kubernetes down${context:+ --context $context}
END
    [ -z "$entrance" ] || printf '\nCustomers open %s/wallet and %s/till.\n' "$entrance" "$entrance"
}

delete_cluster() {
    if [ -z "$context" ]; then
        mkdir -p "$folder"
        kind delete cluster --name "$own" --kubeconfig "$folder/kubeconfig"
    else
        check_namespace
        if $has_namespace; then kube delete namespace bloomcoin; fi
    fi
}
