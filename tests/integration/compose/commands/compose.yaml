# The project of compose_commands_test.py. The image runs the file `server`.
services:
  db:
    image: registry.test/box:1
    environment: {SERVICE: db}
    volumes: ["data:/data"]
    healthcheck: {test: test -e /dev/shm/ready, interval: 2s, retries: 100}
  migrate:
    image: registry.test/box:1
    command: [sh, -c, "touch /data/rows; echo migrated"]
    volumes: ["data:/data"]
    depends_on: {db: {condition: service_healthy}}
  web:
    build: web
    environment: {SERVICE: web, GREETING: "${GREETING}"}
    ports: ["8080:80"]
    depends_on: {migrate: {condition: service_completed_successfully}}
  worker:
    image: registry.test/box:1
    environment: {SERVICE: worker}
    restart: unless-stopped
    depends_on: [db]
  admin:
    image: registry.test/box:1
    environment: {SERVICE: admin}
    profiles: [debug]
  tests:
    image: registry.test/box:1
    command: [sh, -c, "echo 2 tests failed; exit 3"]
    profiles: [test]
volumes:
  data:
