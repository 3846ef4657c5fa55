# RabbitMQ files its data under its hostname, which this project does not set.
services:
  broker:
    image: registry.test/debian:stable
    command: /usr/lib/rabbitmq/bin/rabbitmq-server
    user: rabbitmq
    restart: always
    environment: [GREETING]
    ports: ["8003:15672"]
    volumes: ["data:/var/lib/rabbitmq"]
    configs:
      - {source: plugins, target: /etc/rabbitmq/enabled_plugins}
      - {source: settings, target: /etc/rabbitmq/rabbitmq.conf}
    healthcheck: {test: [CMD, bash, -c, ": < /dev/tcp/localhost/5672"], interval: 2s, retries: 100}

volumes:
  data:
configs:
  plugins: {content: "[rabbitmq_management]."}
  settings:
    content: |
      loopback_users = none
      log.console = true
      product.name = $$(GREETING)
      product.version = $$(VERSION)
