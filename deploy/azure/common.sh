# shellcheck shell=bash
# What the scripts up and down share.
set -euo pipefail
shopt -s inherit_errexit
umask 077

# shellcheck source=deploy/kubernetes/waits.sh
. "$(dirname "${BASH_SOURCE[0]}")/../kubernetes/waits.sh"

say() { printf '%s: %s\n' "${0##*/}" "$*" >&2; }

fail() {
    say "$*"
    exit 1
}

# WSL also finds the Azure CLI of Windows, which has az.cmd beside it, needs the paths of Windows, and ends its lines with CR.
az() {
    local argument arguments=()
    for argument in "$@"; do
        if [[ "$argument" == /* && -f "$(type -P az).cmd" ]]; then argument="$(wslpath -w "${argument%/*}")\\${argument##*/}"; fi
        arguments+=("$argument")
    done
    command az "${arguments[@]}" | tr -d '\r'
}

register() { narrate "the provider Microsoft.$1 is registered" true az provider register --namespace "Microsoft.$1" --wait; }

# Prints the comment at the top of the script, and exits with a code.
usage() {
    sed -n '2,/^$/s/^# \{0,1\}//p' "$0"
    exit "$1"
}

# Prints the folder with the keys and choices of a resource group's cluster. It is outside the repository, where git clean cannot reach it.
folder_of() {
    [[ "$1" =~ ^[A-Za-z0-9][A-Za-z0-9_-]{0,39}$ ]] || fail "--group accepts up to 40 letters, digits, - and _"
    printf '%s\n' "${XDG_DATA_HOME:-$HOME/.local/share}/bloomcoin/azure/$1"
}

# lock_folder FOLDER: keeps other runs of up and down out until this script ends, however it ends.
# A process of its own holds the lock, because the servers that dotnet and az leave behind would inherit an open file.
lock_folder() {
    local is_locked
    coproc holder { flock --wait 2 "$1/lock" sh -c 'echo true; exec cat' || { echo false && cat; }; }
    read -r is_locked <&"${holder[0]}"
    "$is_locked" || fail "another run of up or down uses $1: wait until it has ended"
}

# confirm QUESTION ANSWER: ends the script unless the user types the answer.
confirm() {
    local answer=
    printf '%s Type %s to go on: ' "$1" "$2" >&2
    read -r answer || true
    [ "$answer" = "$2" ] || fail "nothing was created or deleted"
}

# has_group GROUP NAME: prints true if the resource group exists, and false if not. Fails if its tag is not that of the cluster NAME.
has_group() {
    local exists tag
    exists="$(az group exists --name "$1" --output json)"
    if [ "$exists" = true ]; then
        tag="$(az group show --name "$1" --query tags.bloomcoin --output tsv)"
        [[ -n "$2" && "$tag" = "$2" ]] ||
            fail "the resource group $1 was not created by up with the keys on this machine; name another with --group"
    fi
    printf '%s\n' "$exists"
}

# require_subscription ID: ends the script if az is set to another subscription.
require_subscription() {
    local current
    current="$(az account show --query id --output tsv)"
    [ "$current" = "$1" ] || fail "this cluster is in another subscription: az account set --subscription $1"
}
