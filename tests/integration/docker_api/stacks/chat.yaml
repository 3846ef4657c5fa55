# A chat server with long-lived connections behind a proxy.
version: "3.8"
services:
  proxy:
    image: traefik:2
    command: ["--providers.docker.swarmMode=true", "--entrypoints.web.address=:80"]
    ports: ["80:80", "443:443"]
    volumes: ["/var/run/docker.sock:/var/run/docker.sock"]
    deploy:
      placement: {constraints: ["node.role==manager"]}
  chat:
    image: chat/server:3
    labels: {tier: inner}
    deploy:
      replicas: 3
      endpoint_mode: dnsrr
      labels:
        traefik.enable: "true"
        traefik.http.routers.chat.rule: Host(`chat.example.org`)
    sysctls: {net.core.somaxconn: "1024"}
    cap_drop: [ALL]
    cap_add: [NET_BIND_SERVICE]
