# Logs of all nodes in one place.
version: "3.8"
services:
  search:
    image: search/search:8
    environment: [discovery.type=single-node, "JAVA_OPTS=-Xms512m -Xmx512m"]
    ulimits: {memlock: -1}
    volumes: ["index:/usr/share/search/data"]
    networks: [logs]
  shipper:
    image: search/shipper:8
    user: root
    volumes: ["/var/lib/docker/containers:/containers:ro"]
    networks: [logs]
    deploy: {mode: global, restart_policy: {condition: any, delay: 5s, window: 2m}}
networks: {logs: {labels: {kind: inner}}}
volumes: {index: }
