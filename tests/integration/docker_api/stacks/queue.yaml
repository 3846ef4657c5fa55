# A queue with workers, and a job that fills it.
version: "3.8"
services:
  broker:
    image: rabbitmq:3
    hostname: broker
    stop_grace_period: 1m
    ulimits:
      nofile: {soft: 20000, hard: 40000}
  worker:
    image: team/worker:4
    environment: {BROKER: "amqp://broker", THREADS: 4}
    init: true
    stop_signal: SIGINT
    deploy:
      replicas: 5
      placement:
        preferences: [{spread: node.labels.zone}]
        max_replicas_per_node: 10
      rollback_config: {parallelism: 0, failure_action: continue, monitor: 10s}
  filler:
    image: team/filler:4
    deploy: {mode: replicated-job, replicas: 3}
