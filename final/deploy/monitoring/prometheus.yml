global:
  scrape_interval: 15s
  evaluation_interval: 15s
rule_files: [alerts.yml]
scrape_configs:
  - job_name: cairn
    # For a cluster without TLS, remove scheme and tls_config.
    scheme: https
    tls_config:
      ca_file: /certs/monitor/ca.crt
      cert_file: /certs/monitor/client.pg_monitor.crt
      key_file: /certs/monitor/client.pg_monitor.key
    static_configs:
      - targets: ["cairn-1:9001", "cairn-2:9001", "cairn-3:9001"]
