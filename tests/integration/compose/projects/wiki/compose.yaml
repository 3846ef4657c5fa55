# A generator without a network fills a volume, which nginx serves.
services:
  generate:
    image: example/servers:1
    network_mode: none
    environment: {TITLE: "${WIKI_TITLE:-Recipes}"}
    command:
      - sh
      - -c
      - |
        ip -o -4 address | awk '{print $$2}' > /site/interfaces
        echo "$$TITLE" >> /site/index.html
    volumes: ["site:/site"]
  web:
    image: example/servers:1
    command: nginx -c /etc/nginx.conf
    ports: ["8004:80"]
    volumes: ["./nginx.conf:/etc/nginx.conf:ro", "site:/site:ro"]

volumes:
  site:
