# For promtool test rules. The disk has 200 GB, and loses 20 GB a day. The silo that reports it is replaced after three days.
rule_files: [../../../deploy/prometheus/alerts.yml]
evaluation_interval: 15m
tests:
  - interval: 5m
    input_series:
      - { series: 'bloom_store_free_bytes{job="bloomcoin", instance="old"}', values: 200000000000-69444444x864 }
      - { series: 'bloom_store_free_bytes{job="bloomcoin", instance="new"}', values: _x864 140000000000-69444444x1900 }
      - { series: 'bloom_certificate_expiry_seconds{job="bloomcoin", certificate="silo"}', values: 2678400-300x2800 }
      - { series: 'bloom_certificate_expiry_seconds{job="bloomcoin", certificate="authority"}', values: 99999999-300x2800 }
    promql_expr_test:
      - expr: &firing count by (alertname) (ALERTS{alertstate="firing", alertname=~"Bloom(Disk|Certificate|Finality).*"})
        eval_time: 70h
      - expr: *firing
        eval_time: 74h
        exp_samples:
          - &week { labels: '{alertname="BloomDiskFillsUp"}', value: 1 }
          - &certificate { labels: '{alertname="BloomCertificateEnds"}', value: 1 }
      - expr: *firing
        eval_time: 218h
        exp_samples: [*week, *certificate, { labels: '{alertname="BloomDiskNearlyFull"}', value: 1 }]

  # A disk that is enlarged, and blocks that become slow after two hours.
  - interval: 5m
    input_series:
      - { series: 'bloom_store_free_bytes{job="bloomcoin"}', values: 2000000000+0x6 9000000000+0x40 }
      - { series: 'bloom_finality_delay_seconds_bucket{job="bloomcoin", le="1"}', values: 0+10x24 240+0x24 }
      - { series: 'bloom_finality_delay_seconds_bucket{job="bloomcoin", le="10"}', values: 0+10x49 }
      - { series: 'bloom_finality_delay_seconds_bucket{job="bloomcoin", le="+Inf"}', values: 0+10x49 }
    promql_expr_test:
      - { expr: *firing, eval_time: 2h }
      - { expr: *firing, eval_time: 3h, exp_samples: [{ labels: '{alertname="BloomFinalitySlow"}', value: 1 }] }

  # The log loses lines once, after 25 minutes.
  - interval: 1m
    input_series:
      - { series: 'bloom_process_log_lost_total{job="bloomcoin", instance="a"}', values: 0+0x25 3+0x30 }
    promql_expr_test:
      - { expr: &lost 'count by (instance) (ALERTS{alertstate="firing", alertname="BloomLogLinesLost"})', eval_time: 15m }
      - { expr: *lost, eval_time: 30m, exp_samples: [{ labels: '{instance="a"}', value: 1 }] }
      - { expr: *lost, eval_time: 45m }
