# An application without a published port, behind the project `traefik`.
services:
  web:
    image: registry.test/debian:stable
    command: sh -c 'echo -n $$GREETING $$VERSION > /srv/index.html; exec php -S 0.0.0.0:8000 -t /srv'
    init: true
    restart: always
    environment: [GREETING]
    networks: [proxy]
    expose: [8000]
    labels:
      traefik.enable: "true"
      traefik.http.routers.web.rule: Host(`routed.test`)

networks:
  proxy: {external: true}
