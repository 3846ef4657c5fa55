# The stack that ./quickstart deploys. For each request, `web` asks the service `api` by its name.
#   swarmctl stack deploy -c config/quickstart.yaml demo
services:
  web:
    image: busybox:latest
    command: [httpd, -f, -v, -p, "80", -h, /www]
    init: true
    configs:
      - {source: page, target: /www/cgi-bin/index.cgi, mode: 0555}
    ports:
      - "${DEMO_PORT:-8080}:80"
    deploy:
      replicas: 2

  api:
    image: busybox:latest
    command:
      - sh
      - -c
      - echo "hello from api on $$(hostname)" > /tmp/index.html && exec httpd -f -v -p 80 -h /tmp
    init: true

configs:
  page:
    content: |
      #!/bin/sh
      printf 'Content-Type: text/plain\r\n\r\n'
      echo "web on $$(hostname) asked http://api and got: $$(wget -q -O - http://api)"
