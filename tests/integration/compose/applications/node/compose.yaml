# The server listens only at its hostname, as the standalone server of Next.js does.
services:
  web:
    image: registry.test/debian:stable
    command:
      - node
      - -e
      - |
        const {GREETING, VERSION, HOSTNAME} = process.env;
        http.createServer((_, response) => response.end(GREETING + " " + VERSION)).listen(3000, HOSTNAME);
    init: true
    restart: always
    environment: [GREETING]
    ports: ["8004:3000"]
    healthcheck: {test: [CMD, bash, -c, ": < /dev/tcp/$$HOSTNAME/3000"], interval: 2s, retries: 100}
    deploy: {labels: {swarm.domain: "node.localhost:3000"}}
