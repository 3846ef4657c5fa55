# A proxy, an application and PostgreSQL on two bridges, with a migration.
x-client: &client
  image: example/servers:1
  environment: {PGHOST: guestbook-db, PGUSER: postgres}

services:
  proxy:
    image: example/servers:1
    command: nginx -c /etc/nginx.conf
    restart: unless-stopped
    ports: ["8001:80"]
    volumes: ["./nginx.conf:/etc/nginx.conf:ro"]
    networks: [front]
    depends_on: [app]
  app:
    <<: *client
    command: httpd -f -h /www
    init: true
    volumes: ["./cgi-bin:/www/cgi-bin:ro"]
    networks: [front, back]
    depends_on: {migrate: {condition: service_completed_successfully}}
  migrate:
    <<: *client
    command: psql -c 'create table guests (name text)'
    networks: [back]
    depends_on: {db: {condition: service_healthy}}
  db:
    image: example/servers:1
    container_name: guestbook-db
    command: postgres -D /data -k /tmp -h * -c hba_file=/access -c fsync=off
    user: postgres
    restart: always
    stop_signal: SIGINT
    configs: [access]
    volumes: ["data:/data"]
    networks: [back]
    healthcheck: {test: "psql -h db -c 'select 1'", interval: 2s, retries: 100}

networks:
  front: {driver: bridge}
  back: {driver: bridge, internal: true}
volumes:
  data:
configs:
  access: {content: host all all all trust}
