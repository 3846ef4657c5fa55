# etcd on a network with dots in its names. Nothing waits for the service that fills it.
services:
  etcd:
    image: example/stores:1
    command: etcd --data-dir /state/etcd
    restart: unless-stopped
    environment:
      - ETCD_LISTEN_CLIENT_URLS=http://0.0.0.0:2379
      - ETCD_ADVERTISE_CLIENT_URLS=http://kv.home.lan:2379
    ports: ["8003:2379"]
    tmpfs: /state
    networks: {home.lan: {aliases: [kv.home.lan]}}
    healthcheck: {test: "wget -qO- http://kv.home.lan:2379/health", interval: 2s, retries: 100}
  seed:
    image: example/stores:1
    # theme=dark
    command: [wget, -qO-, --post-data, '{"key": "dGhlbWU=", "value": "ZGFyaw=="}', "http://kv.home.lan:2379/v3/kv/put"]
    networks: [home.lan]
    depends_on: {etcd: {condition: service_healthy}}

networks:
  home.lan:
