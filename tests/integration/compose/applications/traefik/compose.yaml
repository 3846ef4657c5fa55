# Traefik finds the project `routed` by the labels of the machine's containers.
services:
  proxy:
    image: registry.test/debian:stable
    command: /traefik --providers.docker.exposedbydefault=false --global.checknewversion=false
    restart: always
    ports: ["8005:80"]
    volumes: ["/var/run/docker.sock:/var/run/docker.sock:ro", "/srv/programs/traefik:/traefik:ro"]
    networks: [proxy]

networks:
  proxy: {name: proxy}
