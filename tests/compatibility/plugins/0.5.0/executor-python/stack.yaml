# swarmctl stack deploy -c stack.yaml demo --wait && curl http://127.0.0.1:8080/hello
services:
  # A process of the machine, in a network of its own. Other services find it as `app`.
  app:
    image: none
    command: [sh, -c, "echo hello from python > hello && exec python3 -m http.server 8000"]
    working_dir: /srv
    volumes: ["pages:/srv"]
    ports: ["8080:8000"]
    healthcheck:
      test: [CMD, python3, -c, "import socket; socket.create_connection(('127.0.0.1', 8000))"]
      interval: 2s
      start_period: 1m
    deploy:
      labels: {swarm.executor: python}
      update_config: {order: start-first}
  # A container of the node's default executor, which passes each connection on to `app`.
  front:
    image: busybox
    command: [nc, -ll, -p, "80", -e, nc, app, "8000"]
    init: true
    ports: ["8081:80"]
volumes:
  pages:
