# An image registry behind a proxy that asks for a login, and knows it by a link.
services:
  proxy:
    image: example/servers:1
    command: nginx -c /etc/nginx.conf
    ports: ["8002:80"]
    volumes: ["./nginx.conf:/etc/nginx.conf:ro"]
    secrets: [users]
    links: ["store:backend"]
  store:
    image: example/stores:1
    command: docker-registry serve /settings
    configs: [settings]
    volumes: ["blobs:/blobs"]
    logging: {driver: json-file, options: {max-size: 1m}}

volumes:
  blobs:
secrets:
  users: {file: users}
configs:
  settings:
    content: |
      version: 0.1
      storage: {filesystem: {rootdirectory: /blobs}}
      http: {addr: ":5000", relativeurls: true}
