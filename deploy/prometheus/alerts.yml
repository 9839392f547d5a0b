# Alerts for operators. The runbook of each is in docs/operations.md.
# Each node has a Prometheus job of its own, which its alerts name. A target counts as a silo if its job's name begins with bloomcoin, or if
# it has served a node's metrics within a day. BloomNoWriter and BloomNoPeers also know a silo that is a whole node, in a job with others.
groups:
  - name: bloomcoin-silos
    rules:
      - alert: BloomSiloDown
        expr: up == 0 and on (job, instance) (up{job=~"bloomcoin.*"} or last_over_time(bloom_node_info[1d]))
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.job }} does not answer /metrics"
          runbook: docs/operations.md#bloomsilodown
      - alert: BloomNoSilo
        expr: >-
          group by (job) (last_over_time(bloom_node_info[1d])) unless on (job) bloom_node_info
          or absent(bloom_node_info{job="bloomcoin"}) unless on () last_over_time(bloom_node_info[1d])
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "No silo of {{ $labels.job }} is running"
          runbook: docs/operations.md#bloomnosilo
      - alert: BloomSiloRestarts
        expr: >-
          (resets(up[30m]) >= 3 or on (job, instance) max by (job, instance) (resets(dotnet_process_cpu_time_seconds_total[30m])) >= 3)
          and on (job, instance) (up{job=~"bloomcoin.*"} or last_over_time(bloom_node_info[1d]))
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.job }} has restarted or stopped answering {{ $value }} times within 30 minutes"
          runbook: docs/operations.md#bloomsilorestarts
      - alert: BloomSiloNotReady
        expr: bloom_node_ready == 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.job }} is running but not ready"
          runbook: docs/operations.md#bloomsilonotready
      - alert: BloomNeedsAttention
        expr: max by (job, condition) (bloom_node_condition) == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.condition }} at {{ $labels.job }}: bloom status says what has happened and what to do"
          runbook: docs/operations.md#bloomneedsattention
      # Prometheus records in ALERTS_FOR_STATE when each alert has begun to wait, so each return of a failure changes that value.
      - alert: BloomFailureRecurs
        expr: >-
          max by (job, alert) (label_replace(
          changes(ALERTS_FOR_STATE{alertname=~"Bloom.+", severity="critical"}[1h]), "alert", "$1", "alertname", "(.+)")) >= 3
          unless on (job) last_over_time(ALERTS{alertname="BloomSiloRestarts"}[1h])
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.job }}: the failure of {{ $labels.alert }} has come back {{ $value }} times within an hour"
          runbook: docs/operations.md#bloomfailurerecurs
      - alert: BloomNodesShareJob
        expr: count by (job) (bloom_chain_height) > 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The job {{ $labels.job }} has {{ $value }} nodes, which hide each other's failures"
          runbook: docs/operations.md#bloomnodessharejob
      - alert: BloomSiloLost
        expr: >-
          sum by (job) (max by (job, roles) (bloom_cluster_silos))
          < max_over_time(sum by (job) (max by (job, roles) (bloom_cluster_silos))[1h:1m])
          and max by (job) (increase(bloom_cluster_silos_lost_total[1h])) > 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.job }}: the cluster has {{ $value }} silos, and one has failed within the last hour"
          runbook: docs/operations.md#bloomsilolost
      - alert: BloomSilosDisagree
        expr: >-
          max by (job) (sum by (job, instance) (bloom_cluster_silos))
          != min by (job) (sum by (job, instance) (bloom_cluster_silos))
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.job }}: silos disagree on how many silos are alive: the cluster may be partitioned"
          runbook: docs/operations.md#bloomsilosdisagree
      - alert: BloomCallsSlow
        expr: >-
          histogram_quantile(0.99, sum by (job, le) (rate(orleans_app_requests_latency_milliseconds_bucket[5m])
          and on (job, instance) (up{job=~"bloomcoin.*"} or last_over_time(bloom_node_info[1d])))) > 5000
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.job }}: 1 % of the calls between grains take more than {{ $value }} ms"
          runbook: docs/operations.md#bloomcallsslow
      - alert: BloomMemoryNearLimit
        expr: >-
          max by (job, instance) (dotnet_process_memory_working_set_bytes)
          / max by (job, instance) (bloom_process_memory_limit_bytes) > 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.job }} uses {{ $value | humanizePercentage }} of its memory limit"
          runbook: docs/operations.md#bloommemorynearlimit
      - alert: BloomFilesNearLimit
        expr: bloom_process_open_files / bloom_process_open_files_limit > 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.job }} uses {{ $value | humanizePercentage }} of its limit of open files"
          runbook: docs/operations.md#bloomfilesnearlimit
      - alert: BloomCertificateEnds
        expr: min by (job, certificate) (bloom_certificate_expiry_seconds) < 28 * 86400
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.job }}: the {{ $labels.certificate }}'s certificate expires in {{ $value | humanizeDuration }}"
          runbook: docs/operations.md#bloomcertificateends

  - name: bloomcoin-chain
    rules:
      - alert: BloomNoWriter
        expr: >-
          group by (job) (last_over_time(bloom_node_info[1d])) unless on (job) bloom_chain_height
          or absent(bloom_chain_height{job="bloomcoin"}) unless on () last_over_time(bloom_node_info[1d])
          or on (job) sum by (job, instance) (bloom_cluster_silos) == 1 unless on (job, instance) bloom_chain_height
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "No silo of {{ $labels.job }}{{ with $labels.instance }} at {{ . }}{{ end }} hosts the chain's writer"
          runbook: docs/operations.md#bloomnowriter
      - alert: BloomSyncStuck
        expr: max by (job) (bloom_sync_state{state="Blocks"}) == 1 and sum by (job) (increase(bloom_chain_blocks_total[10m])) == 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.job }}: the synchronisation knows new headers but stores no blocks"
          runbook: docs/operations.md#bloomsyncstuck
      - alert: BloomDeepReorganisation
        expr: sum by (job) (increase(bloom_chain_reorganisations_total{depth=~"SevenToHundred|OverHundred"}[1h])) > 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.job }}: a reorganisation removed seven or more blocks from the best chain"
          runbook: docs/operations.md#bloomdeepreorganisation
      - alert: BloomFinalitySlow
        expr: histogram_quantile(0.9, sum by (job, le) (rate(bloom_finality_delay_seconds_bucket[15m]))) > 5
        for: 20m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.job }}: a tenth of the blocks take more than {{ $value | humanizeDuration }} to become final"
          runbook: docs/operations.md#bloomfinalityslow

  - name: bloomcoin-peers
    rules:
      - alert: BloomNoPeers
        expr: >-
          sum by (job) (bloom_gateway_connections) == 0 unless max by (job) (bloom_node_only_sealer) == 1
          or on (job) sum by (job, instance) (bloom_gateway_connections) == 0 and sum by (job, instance) (bloom_cluster_silos) == 1
          unless on (job, instance) bloom_node_only_sealer == 1
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.job }}{{ with $labels.instance }} at {{ . }}{{ end }} has no peers"
          runbook: docs/operations.md#bloomnopeers
      - alert: BloomManyViolations
        expr: sum by (job) (rate(bloom_gateway_violations_total[5m])) > 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.job }}: peers violate the protocol {{ $value }} times a second"
          runbook: docs/operations.md#bloommanyviolations
      - alert: BloomManyBans
        expr: sum by (job) (increase(bloom_bans_total{kind="Score"}[15m])) > 50
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.job }}: {{ $value }} addresses were banned automatically within 15 minutes"
          runbook: docs/operations.md#bloommanybans
      - alert: BloomInternalErrors
        expr: sum by (job, instance) (increase(bloom_gateway_disconnects_total{reason="InternalError"}[10m])) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.job }} closed connections because of internal errors"
          runbook: docs/operations.md#bloominternalerrors
      - alert: BloomLogLinesLost
        expr: sum by (job, instance) (increase(bloom_process_log_lost_total[10m])) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.job }} has lost lines of its log"
          runbook: docs/operations.md#bloomloglineslost
      - alert: BloomBandwidthNearLimit
        expr: >-
          sum by (job, instance) (rate(bloom_gateway_sent_bytes_total[5m]))
          / (sum by (job, instance) (bloom_gateway_bandwidth_limit_bytes) > 0) > 0.8
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.job }} uses {{ $value | humanizePercentage }} of its bandwidth for peers"
          runbook: docs/operations.md#bloombandwidthnearlimit
      - alert: BloomQueueNearBound
        expr: >-
          max by (job, instance, queue) (bloom_gateway_queue{queue!="Announcements"}
          / bloom_gateway_queue_limit{queue!="Announcements"}) > 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.job }}: the queue {{ $labels.queue }} is {{ $value | humanizePercentage }} full"
          runbook: docs/operations.md#bloomqueuenearbound
      - alert: BloomQueueDropping
        expr: sum by (job, instance, queue) (rate(bloom_gateway_queue_dropped_total[5m])) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.job }} drops entries because the queue {{ $labels.queue }} is full"
          runbook: docs/operations.md#bloomqueuedropping

  - name: bloomcoin-store
    rules:
      - alert: BloomStoreErrors
        expr: sum by (job, store) (increase(bloom_store_errors_total[5m])) > 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.job }}: calls to the {{ $labels.store }} store fail"
          runbook: docs/operations.md#bloomstoreerrors
      - alert: BloomStoreSlow
        expr: >-
          histogram_quantile(0.99, sum by (job, le, store, operation)
          (rate(bloom_store_duration_seconds_bucket{operation=~"Append|Reorganise|Change|ReadTip"}[5m]))) > 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.job }}: 1 % of the {{ $labels.store }}.{{ $labels.operation }} calls exceed {{ $value | humanizeDuration }}"
          runbook: docs/operations.md#bloomstoreslow
      - alert: BloomDiskFillsUp
        expr: min by (job) (bloom_store_free_bytes) / (-deriv(min by (job) (bloom_store_free_bytes)[6h:5m]) > 0) < 7 * 86400
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.job }}: at this pace, the database's disk is full in {{ $value | humanizeDuration }}"
          runbook: docs/operations.md#bloomdiskfillsup
      - alert: BloomDiskNearlyFull
        expr: >-
          min by (job) (bloom_store_free_bytes) < 2 ^ 30
          or min by (job) (bloom_store_free_bytes) < -deriv(min by (job) (bloom_store_free_bytes)[6h:5m]) * 86400
        for: 15m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.job }}: the database's disk has only {{ $value | humanize1024 }}B left"
          runbook: docs/operations.md#bloomdisknearlyfull
      - alert: BloomMempoolFull
        expr: max by (job) (bloom_mempool_size_bytes) / max by (job) (bloom_mempool_limit_bytes) > 0.9
        for: 30m
        labels: { severity: info }
        annotations:
          summary: "{{ $labels.job }}: the mempool is {{ $value | humanizePercentage }} full: transactions with low fees are evicted"
          runbook: docs/operations.md#bloommempoolfull
