# shellcheck shell=bash
# Lets a stand-in for kubectl know only the objects that kubectl kustomize has rendered. The stand-in defines refuse.

# list_rendered FILE: prints KIND/NAME for each object, and for each Secret that the driver for Key Vault is told to create.
list_rendered() {
    awk '/^kind: / { kind = tolower($2) }
        /^[^ ]/ { is_metadata = $0 == "metadata:" }
        is_metadata && /^  name: / { print kind "/" $2 }
        kind == "secretproviderclass" && /^ *(- )?secretName: / { print "secret/" $NF }' "$1"
}

# list_named ARGUMENT...: prints KIND/NAME for each object that a call of kubectl names.
list_named() {
    local words=() word
    while [[ $# -gt 0 && "$1" != -- ]]; do
        case "$1" in
            --from | --*=* | --all | --force | --ignore-not-found | --stdin) ;;
            --*) shift ;;
            *) words+=("$1") ;;
        esac
        shift
    done
    for word in "${words[@]:1}"; do
        if [[ "$word" == */* ]]; then
            echo "$word"
        elif [[ "${words[0]}" =~ ^(get|describe|delete)$ && "$word" != "${words[1]}" ]]; then
            echo "${words[1]}/$word"
        fi
    done | sed 's|^pvc/|persistentvolumeclaim/|'
}

# require_rendered FILE ARGUMENT...: refuses a call that names another object. Pods and jobs come and go, so they are not checked.
require_rendered() {
    local object
    for object in $(list_named "${@:2}"); do
        [[ "$object" =~ ^(pod|job)/ || $'\n'"$(list_rendered "$1")"$'\n' == *$'\n'"$object"$'\n'* ]] || refuse "$object not found"
    done
}

# print_rendered FILE KIND NAME FORMAT: lets the real kubectl format an object, which needs no cluster.
print_rendered() {
    awk -v RS='\n---\n' -v kind="\nkind: $2\n" -v name="\n  name: $3\n" 'index(tolower($0), kind) && index($0, name)' "$1" |
        PATH="${PATH#*:}" KUBECONFIG=/dev/null kubectl label --local --filename - seen=true --output "$4"
}
