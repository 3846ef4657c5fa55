# Django hands each write to a Celery worker through Redis. Both use one SQLite file.
x-django: &django
  image: registry.test/debian:stable
  working_dir: /app
  environment: [GREETING]
  volumes: ["./app.py:/app/app.py:ro", "data:/data"]
  restart: unless-stopped
  depends_on: {migrate: {condition: service_completed_successfully}, redis: {condition: service_started}}

services:
  web: {<<: *django, command: "gunicorn --bind :8000 --timeout 0 app", ports: ["8002:8000"]}
  worker: {<<: *django, command: python3 -m celery --app app worker --concurrency 1}
  migrate: {<<: *django, command: python3 app.py migrate, restart: "no", depends_on: []}
  redis:
    image: registry.test/debian:stable
    command: redis-server --dir /data --appendonly yes --appendfsync always --protected-mode no
    restart: unless-stopped
    volumes: ["queue:/data"]

volumes:
  data:
  queue:
