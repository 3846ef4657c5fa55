services:
  exporter:
    image: node-exporter:1
    container_name: node_exporter
    command: [--path.rootfs=/host, --collector.processes, "--web.telemetry-path=/${PAGE:-metrics}"]
    network_mode: host
    pid: host
    restart: unless-stopped
    volumes: ["/:/host:ro,rslave"]
