# Metrics of every node, kept and shown.
version: "3.8"
services:
  collector:
    image: prom/prometheus:v2
    command:
      - --config.file=/etc/prometheus/prometheus.yml
      - --storage.tsdb.retention.time=30d
    configs:
      - source: prometheus
        target: /etc/prometheus/prometheus.yml
        mode: 0444
    volumes: ["metrics:/prometheus"]
    user: "65534"
  node:
    image: prom/node-exporter:v1
    volumes:
      - /proc:/host/proc:ro
      - /sys:/host/sys:ro
      - type: bind
        source: /
        target: /rootfs
        read_only: true
    command: ["--path.procfs=/host/proc", "--path.sysfs=/host/sys"]
    deploy: {mode: global}
  pages:
    image: grafana/grafana:10
    ports:
      - {target: 3000, published: 3000, protocol: tcp, mode: host}
    volumes: ["pages:/var/lib/grafana"]
configs:
  prometheus: {file: ./settings.txt}
volumes:
  metrics: {driver: local, driver_opts: {type: none}}
  pages: {labels: {backup: daily}}
