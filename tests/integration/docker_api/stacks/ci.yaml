# A build server with agents that keep their caches.
version: "3.8"
services:
  server:
    image: ci/server:2
    environment: {AGENT_SECRET_FILE: /run/secrets/agent}
    secrets: [agent]
    tty: true
    stdin_open: true
    working_dir: /work
    volumes: ["server:/var/lib/ci"]
  agent:
    image: ci/agent:2
    secrets: [agent]
    deploy:
      mode: global
      resources: {limits: {memory: 1G}}
    volumes: ["cache:/cache"]
secrets: {agent: {file: ./password.txt}}
volumes: {server: , cache: }
