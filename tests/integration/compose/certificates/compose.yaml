services:
  proxy:
    image: debian:nginx
    command: [nginx, -c, /etc/site.conf, -g, "daemon off;"]
    restart: always
    environment: {RELEASE: "${RELEASE:-1}"}
    ports: ["8443:443"]
    volumes: ["./site.conf:/etc/site.conf:ro", "./certs:/certs:ro"]
  certbot:
    image: debian:nginx
    profiles: [tools]
    entrypoint: [sh, /renew]
    volumes: ["./renew:/renew:ro", "./certs:/certs"]
