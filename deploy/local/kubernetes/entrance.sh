# shellcheck shell=bash disable=SC2154,SC2034
# The checks of ./dev kubernetes test --entrance, which use the cluster as a customer does. SSL_CERT_FILE can name a CA of your own.

is_entrance_open() {
    local status
    status="$(status_of "$entrance/wallet")"
    [ "$status" = 000 ] || echo "the status is $status"
    [ "$status" = 200 ]
}

open_entrance() {
    local path
    eventually "$entrance/wallet answers" is_entrance_open
    for path in till api/v1/status; do expect 200 "$entrance/$path"; done
    for path in dashboard/ metrics health/ready api/v1/bans api/v1/backup; do
        expect 404 "$entrance/$path" --header "Authorization: Bearer $BLOOM_TOKEN"
    done

    bloom keygen "$work/shop.key" >/dev/null
    : >"$work/stream"
    follow_payments "$(sed -n 's/^address //p' "$work/shop.key")" &
    follower=$!
    pay "$entrance" "$work/shop.key"
}

# follow_payments ADDRESS: reads the stream of payments, and continues after its last event when it ends, as a browser does.
follow_payments() {
    local last
    trap 'end "$!"; exit' TERM
    while true; do
        last="$(sed -n 's/^id: //p' "$work/stream" | tail -n 1)"
        curl --silent --fail --no-buffer --header "Last-Event-ID: ${last:-0}" "$entrance/api/v1/addresses/$1/payments" >>"$work/stream" &
        wait $! || true
        sleep 1
    done
}

streamed() { grep -c '"state":"final"' "$work/stream" || true; }

has_streamed_both() { echo "it has $(streamed)" && [ "$(streamed)" -ge 2 ]; }

count_streamed() {
    eventually "$entrance/wallet answers" is_entrance_open
    pay "$entrance" "$work/shop.key"
    eventually "the stream has both payments" has_streamed_both
    [ "$(grep '"state":"final"' "$work/stream" | grep -o '"output":"[^"]*"' | sort -u | wc -l)" -eq "$(streamed)" ] ||
        fail "the stream has repeated a final payment"
}

# Each request waits as long as it may, for a transaction that does not exist.
keep_waiting() {
    trap 'end "$!"; exit' TERM
    while true; do
        curl --silent --max-time 30 --output /dev/null --write-out '%{http_code} %{content_type}\n' \
            "$entrance/api/v1/transactions/$(printf '%064d' 1)?wait=8" >>"$work/waits" &
        wait $! || true
        sleep 0.2
    done
}

start_waiting() {
    : >"$work/waits"
    keep_waiting &
    waiter=$!
}

# The node's own 503 tells a caller to repeat the request. Any other failure is the proxy's.
count_waits() {
    end "$waiter"
    waiter=''
    grep -q '^404 application/problem' "$work/waits" || fail "no waiting request was answered"
    ! grep -v -E '^(404|503) application/problem' "$work/waits" >&2 || fail "the proxy has failed waiting requests with these answers"
}
