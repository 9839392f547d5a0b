# shellcheck shell=bash disable=SC2154
# Refuses before the build what would fail only after it.

require() { command -v "$1" >/dev/null || fail "$1 is missing; $2 says how to install it"; }

# require_version WHAT MAJOR MINOR TEXT ADVICE: compares the first version in a text, such as v1.30.2-eks-1.
require_version() {
    [[ "$4" =~ v([0-9]+)\.([0-9]+) ]] || fail "cannot read the version of $1 in: $4"
    ((BASH_REMATCH[1] * 1000 + BASH_REMATCH[2] >= $2 * 1000 + $3)) || fail "this needs $1 $2.$3 or later, and not ${BASH_REMATCH[0]}: $5"
}

check_tools() {
    require kubectl https://kubernetes.io/docs/tasks/tools/
    [[ -z "$context" || (-z "$image" && "$verb" != down) ]] || return 0
    require kind https://kind.sigs.k8s.io
    require docker https://docs.docker.com/get-docker/
    docker info >/dev/null || fail "Docker does not run, or you may not use it"
    [ "$verb" != down ] || return 0

    # Under network policies, the DNS of kind 0.24 is unreliable.
    require_version kind 0 25 "$(kind version)" "https://kind.sigs.k8s.io says how to install it"
    if is_docker; then
        check_engine
    elif [ -z "$image" ]; then
        fail "only Docker can build the image here, not Podman or another engine: install Docker, or use --context and --image"
    fi
}

# Podman gives an image another name than the pods ask for. It can stand behind the command docker, behind its socket, or behind kind.
is_docker() {
    [[ "$(docker --version)" == "Docker version"* && "$(docker version)" != *Podman* && "${KIND_EXPERIMENTAL_PROVIDER:-docker}" = docker ]]
}

# During an upgrade, the pods and the control plane request 4.8 GiB. An engine reports somewhat less memory than it was given.
check_engine() {
    local size cores mebibytes
    size="$(docker info --format '{{.NCPU}} {{.MemTotal}}')"
    [[ "$size" =~ ^([0-9]+)\ ([0-9]+)$ ]] || fail "cannot read Docker's cores and memory in: $size"
    cores="${BASH_REMATCH[1]}" mebibytes=$((BASH_REMATCH[2] / 1048576))
    ((cores >= 2 && mebibytes >= 5120)) ||
        fail "Docker needs 2 cores and 6 GB of memory, and has $cores and $mebibytes MiB: raise them in its settings, or in .wslconfig"

    # From Kubernetes 1.35 on, the kubelet refuses cgroup v1. kind starts such a version from 0.31 on, and only warns.
    [[ -z "$context" && "$(docker info --format '{{.CgroupVersion}}')" = 1 && "$(kind version)" =~ v([0-9]+)\.([0-9]+) ]] || return 0
    ((BASH_REMATCH[1] * 1000 + BASH_REMATCH[2] < 31)) ||
        fail "Docker uses cgroup v1, which the Kubernetes of this kind refuses: enable cgroup v2 (WSL: wsl --update), or use kind 0.30"
}

# The silos' preStop.sleep needs Kubernetes 1.30.
check_server() {
    local versions advice="upgrade the cluster"
    [ -n "$context" ] || advice="delete the cluster with $pasted_down, and run this again"
    versions="$(kube version --output json)"
    require_version Kubernetes 1 30 "${versions#*serverVersion}" "$advice"
    [ -n "$entrance" ] || return 0
    versions="$(kube api-versions)"
    grep -qx gateway.networking.k8s.io/v1 <<<"$versions" ||
        fail "--entrance needs the Gateway API: see \"Let customers in\" in deploy/kubernetes/README.md"
}
