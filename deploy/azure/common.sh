# shellcheck shell=bash
# What the scripts up and down share.
set -euo pipefail

# This comes first, because the bash of macOS fails at the next command. Git Bash lacks flock.
if [ "$(uname -s)" != Linux ]; then
    echo "${0##*/}: this script needs Linux: run it in WSL, in a container or in a virtual machine" >&2
    exit 1
fi

shopt -s inherit_errexit
umask 077

# shellcheck source=deploy/kubernetes/waits.sh
. "$(dirname "${BASH_SOURCE[0]}")/../kubernetes/waits.sh"

say() { printf '%s: %s\n' "${0##*/}" "$*" >&2; }

fail() {
    say "$*"
    exit 1
}

# The file with the errors of the last call of az, which is empty unless that call has failed. Subshells can write to it.
az_error="$(mktemp)"
trap end EXIT

end() {
    [[ $? -eq 0 || ! -s "$az_error" ]] || say "a call of az has failed. Unless its error asks for a change, run this again"
    ! has_wrong_certificate || say "az does not trust a certificate. Behind a proxy, name the file with its CA in REQUESTS_CA_BUNDLE"
    rm -f "$az_error"
}

# Succeeds if the last call has failed for a quota or the capacity of the region. A region without capacity is closed to new customers.
lacks_capacity() {
    refuses_size || grep --quiet --extended-regexp --ignore-case \
        --regexp '\bQuotaExceeded|Insufficient[a-z]*(Quota|Capacity)|exceeding approved .*quota|ExceedsQuotaLimit' \
        --regexp 'Allocation(Failed|Request)|AKSCapacity|CapacityNotAvailable|SkuNotAvailable|PublicIPCountLimitReached' \
        --regexp 'IsOfferRestricted|accept.* new customers' "$az_error"
}

# Succeeds if AKS has refused a size or a zone in the last call. It accepts fewer than az vm list-skus shows.
refuses_size() {
    grep --quiet --extended-regexp --ignore-case 'VM size of .* is not allowed|AvailabilityZoneNotSupported|VMSizeNotSupported' "$az_error"
}

# Succeeds if az has not trusted the certificate of the last call. It then also prints "Max retries exceeded".
has_wrong_certificate() {
    grep --quiet --extended-regexp --ignore-case 'certificate.verif(y|ication).failed|SSLCertVerificationError|CertificateError' "$az_error"
}

# Succeeds if the last call has failed with an error that passes by itself. OperationNotAllowed is also the code for a quota.
is_busy() {
    ! lacks_capacity && ! has_wrong_certificate && grep --quiet --extended-regexp --ignore-case \
        --regexp 'ServerIsBusy|Server ?Busy|OperationNotAllowed|OperationInProgress|OperationPreempted|DeploymentActive|RetryableError' \
        --regexp 'Too ?Many ?Requests|Throttl|Service ?Unavailable|Internal ?(Server ?|Operation)Error|Bad ?Gateway|PrincipalNotFound' \
        --regexp '(Gateway|Server|Request) ?Time-?out|Connection (aborted|reset)|Max retries exceeded|Read timed out' "$az_error"
}

# Repeats a call while Azure is busy, for up to 15 minutes or $az_attempts times. Each call of these scripts is safe to repeat.
az() {
    local attempt pause=30
    for ((attempt = 1; ; attempt++)); do
        if { az_once "$@" 2>&1 >&5 5>&- | tee "$az_error" >&2 5>&-; } 5>&1; then break; fi
        [ -s "$az_error" ] || echo failed >"$az_error"
        ((attempt < ${az_attempts:-6})) && is_busy || return 1
        say "Azure is busy; trying again in $pause s"
        sleep "$pause"
        pause=$((pause * 2))
    done
    : >"$az_error"
}

# WSL also finds the Azure CLI of Windows, which has az.cmd beside it, needs the paths of Windows, and ends its lines with CR.
az_once() {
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
