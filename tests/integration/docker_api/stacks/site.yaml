# A static site, twice, with its pages in a config.
version: "3.8"
services:
  site:
    image: nginx:1
    configs: [page]
    ports: ["8081:80"]
    deploy:
      replicas: 4
      update_config: {parallelism: 2, delay: 500ms, failure_action: rollback, max_failure_ratio: 0.25}
configs:
  page: {file: ./settings.txt}
