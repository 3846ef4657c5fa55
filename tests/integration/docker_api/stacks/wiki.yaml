# A wiki whose pages are mounted, with a sidecar that backs them up.
version: "3.8"
x-logging: &logging
  driver: json-file
  options: {max-size: 10m, max-file: "3"}
services:
  wiki:
    image: wiki/wiki:2
    logging: *logging
    read_only: true
    volumes:
      - pages:/pages
      - {type: tmpfs, target: /tmp, tmpfs: {size: 16777216}}
    dns: [9.9.9.9]
    dns_search: [example.org]
  backup:
    image: backup/backup:1
    logging: *logging
    volumes: ["pages:/pages:ro"]
    entrypoint: sh -c "while true; do tar c /pages; sleep 3600; done"
volumes:
  pages:
