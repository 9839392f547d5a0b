# Alerts for operators. The runbook of each is in docs/operations.md.
# The Prometheus job that scrapes the silos must be named bloomcoin.
groups:
  - name: bloomcoin-silos
    rules:
      - alert: BloomSiloDown
        expr: up{job="bloomcoin"} == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} does not answer /metrics"
          runbook: docs/operations.md#bloomsilodown
      - alert: BloomNoSilo
        expr: absent(bloom_node_info{job="bloomcoin"})
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "No silo is running"
          runbook: docs/operations.md#bloomnosilo
      - alert: BloomSiloNotReady
        expr: bloom_node_ready{job="bloomcoin"} == 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} is running but not ready"
          runbook: docs/operations.md#bloomsilonotready
      - alert: BloomNeedsAttention
        expr: max by (condition) (bloom_node_condition{job="bloomcoin"}) == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.condition }}: bloom status says what has happened and what to do"
          runbook: docs/operations.md#bloomneedsattention
      - alert: BloomSiloLost
        expr: >-
          sum(max by (roles) (bloom_cluster_silos{job="bloomcoin"}))
          < max_over_time(sum(max by (roles) (bloom_cluster_silos{job="bloomcoin"}))[1h:1m])
          and max(increase(bloom_cluster_silos_lost_total{job="bloomcoin"}[1h])) > 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "The cluster has {{ $value }} silos, and one has failed within the last hour"
          runbook: docs/operations.md#bloomsilolost
      - alert: BloomSilosDisagree
        expr: >-
          max(sum by (instance) (bloom_cluster_silos{job="bloomcoin"}))
          != min(sum by (instance) (bloom_cluster_silos{job="bloomcoin"}))
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "Silos disagree on how many silos are alive: the cluster may be partitioned"
          runbook: docs/operations.md#bloomsilosdisagree
      - alert: BloomCallsSlow
        expr: >-
          histogram_quantile(0.99, sum by (le) (rate(orleans_app_requests_latency_milliseconds_bucket{job="bloomcoin"}[5m]))) > 5000
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "1 % of the calls between grains take more than {{ $value }} ms"
          runbook: docs/operations.md#bloomcallsslow
      - alert: BloomMemoryNearLimit
        expr: >-
          max by (job, instance) (dotnet_process_memory_working_set_bytes{job="bloomcoin"})
          / max by (job, instance) (bloom_process_memory_limit_bytes{job="bloomcoin"}) > 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its memory limit"
          runbook: docs/operations.md#bloommemorynearlimit
      - alert: BloomFilesNearLimit
        expr: bloom_process_open_files{job="bloomcoin"} / bloom_process_open_files_limit{job="bloomcoin"} > 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its limit of open files and sockets"
          runbook: docs/operations.md#bloomfilesnearlimit
      - alert: BloomCertificateEnds
        expr: >-
          min by (certificate) (bloom_certificate_expiry_seconds{job="bloomcoin"}) < 28 * 86400
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The {{ $labels.certificate }}'s certificate expires in {{ $value | humanizeDuration }}"
          runbook: docs/operations.md#bloomcertificateends

  - name: bloomcoin-chain
    rules:
      - alert: BloomNoWriter
        expr: absent(bloom_chain_height{job="bloomcoin"})
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "No silo hosts the chain's writer: blocks cannot be accepted"
          runbook: docs/operations.md#bloomnowriter
      - alert: BloomSyncStuck
        expr: >-
          max(bloom_sync_state{job="bloomcoin", state="Blocks"}) == 1
          and sum(increase(bloom_chain_blocks_total{job="bloomcoin"}[10m])) == 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The synchronisation knows new headers but stores no blocks"
          runbook: docs/operations.md#bloomsyncstuck
      - alert: BloomDeepReorganisation
        expr: sum(increase(bloom_chain_reorganisations_total{job="bloomcoin", depth=~"SevenToHundred|OverHundred"}[1h])) > 0
        labels: { severity: critical }
        annotations:
          summary: "A reorganisation removed seven or more blocks from the best chain"
          runbook: docs/operations.md#bloomdeepreorganisation
      - alert: BloomFinalitySlow
        expr: >-
          histogram_quantile(0.9, sum by (le) (rate(bloom_finality_delay_seconds_bucket{job="bloomcoin"}[15m]))) > 5
        for: 20m
        labels: { severity: warning }
        annotations:
          summary: "A tenth of the blocks take more than {{ $value | humanizeDuration }} to become final"
          runbook: docs/operations.md#bloomfinalityslow

  - name: bloomcoin-peers
    rules:
      - alert: BloomNoPeers
        expr: sum(bloom_gateway_connections{job="bloomcoin"}) == 0 unless max(bloom_node_only_sealer{job="bloomcoin"}) == 1
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: "The node has no peers"
          runbook: docs/operations.md#bloomnopeers
      - alert: BloomManyViolations
        expr: sum(rate(bloom_gateway_violations_total{job="bloomcoin"}[5m])) > 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Peers violate the protocol {{ $value }} times a second"
          runbook: docs/operations.md#bloommanyviolations
      - alert: BloomManyBans
        expr: sum(increase(bloom_bans_total{job="bloomcoin", kind="Score"}[15m])) > 50
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} addresses were banned automatically within 15 minutes"
          runbook: docs/operations.md#bloommanybans
      - alert: BloomInternalErrors
        expr: sum by (instance) (increase(bloom_gateway_disconnects_total{job="bloomcoin", reason="InternalError"}[10m])) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} closed connections because of internal errors"
          runbook: docs/operations.md#bloominternalerrors
      - alert: BloomBandwidthNearLimit
        expr: >-
          sum by (instance) (rate(bloom_gateway_sent_bytes_total{job="bloomcoin"}[5m]))
          / (sum by (instance) (bloom_gateway_bandwidth_limit_bytes{job="bloomcoin"}) > 0) > 0.8
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its bandwidth for peers"
          runbook: docs/operations.md#bloombandwidthnearlimit
      - alert: BloomQueueNearBound
        expr: >-
          max by (instance, queue) (bloom_gateway_queue{job="bloomcoin", queue!="Announcements"}
          / bloom_gateway_queue_limit{job="bloomcoin", queue!="Announcements"}) > 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }}: the queue {{ $labels.queue }} is at {{ $value | humanizePercentage }} of its limit"
          runbook: docs/operations.md#bloomqueuenearbound
      - alert: BloomQueueDropping
        expr: sum by (instance, queue) (rate(bloom_gateway_queue_dropped_total{job="bloomcoin"}[5m])) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} drops entries because the queue {{ $labels.queue }} is full"
          runbook: docs/operations.md#bloomqueuedropping

  - name: bloomcoin-store
    rules:
      - alert: BloomStoreErrors
        expr: sum by (store) (increase(bloom_store_errors_total{job="bloomcoin"}[5m])) > 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "Calls to the {{ $labels.store }} store fail"
          runbook: docs/operations.md#bloomstoreerrors
      - alert: BloomStoreSlow
        expr: >-
          histogram_quantile(0.99, sum by (le, store, operation)
          (rate(bloom_store_duration_seconds_bucket{job="bloomcoin", operation=~"Append|Reorganise|Change|ReadTip"}[5m]))) > 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "1 % of the {{ $labels.store }}.{{ $labels.operation }} calls take more than {{ $value | humanizeDuration }}"
          runbook: docs/operations.md#bloomstoreslow
      - alert: BloomDiskFillsUp
        expr: >-
          min(bloom_store_free_bytes{job="bloomcoin"})
          / (-deriv(min(bloom_store_free_bytes{job="bloomcoin"})[6h:5m]) > 0) < 7 * 86400
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "At this pace, the database's disk is full in {{ $value | humanizeDuration }}"
          runbook: docs/operations.md#bloomdiskfillsup
      - alert: BloomDiskNearlyFull
        expr: >-
          min(bloom_store_free_bytes{job="bloomcoin"}) < 2 ^ 30
          or min(bloom_store_free_bytes{job="bloomcoin"}) < -deriv(min(bloom_store_free_bytes{job="bloomcoin"})[6h:5m]) * 86400
        for: 15m
        labels: { severity: critical }
        annotations:
          summary: "The database's disk has only {{ $value | humanize1024 }}B left"
          runbook: docs/operations.md#bloomdisknearlyfull
      - alert: BloomMempoolFull
        expr: max(bloom_mempool_size_bytes{job="bloomcoin"}) / max(bloom_mempool_limit_bytes{job="bloomcoin"}) > 0.9
        for: 30m
        labels: { severity: info }
        annotations:
          summary: "The mempool is at {{ $value | humanizePercentage }} of its limit: transactions with low fees are evicted"
          runbook: docs/operations.md#bloommempoolfull
