# A web shop with a database and a cache.
version: "3.8"
services:
  web:
    image: shop/web:1
    environment:
      DATABASE: postgres://shop@db/shop
      CACHE: redis://cache:6379
    ports: ["8080:8080"]
    networks: [front, back]
    depends_on: [db, cache]
    healthcheck:
      test: ["CMD", "wget", "-q", "-O-", "http://localhost:8080/health"]
      interval: 30s
      timeout: 5s
      retries: 3
    deploy:
      replicas: 2
      update_config: {parallelism: 1, delay: 1s, order: start-first}
      restart_policy: {condition: on-failure, max_attempts: 3}
      resources:
        limits: {cpus: "0.5", memory: 256M}
        reservations: {memory: 64M}
  db:
    image: postgres:15
    environment: [POSTGRES_USER=shop, POSTGRES_PASSWORD_FILE=/run/secrets/db_password]
    secrets: [db_password]
    volumes: ["data:/var/lib/postgresql/data"]
    networks: [back]
    deploy:
      placement: {constraints: [node.role == manager]}
  cache:
    image: redis:7
    command: redis-server --maxmemory 64mb --save ""
    networks: [back]
networks:
  front: {}
  back: {internal: true}
volumes:
  data: {}
secrets:
  db_password: {file: ./password.txt}
