# nginx, PHP-FPM and MariaDB.
services:
  proxy:
    image: registry.test/debian:stable
    command: nginx -c /etc/nginx.conf
    restart: always
    ports: ["8001:80"]
    volumes: ["./nginx.conf:/etc/nginx.conf:ro"]
    depends_on: [app]
  app:
    image: registry.test/debian:stable
    command: php-fpm8.2 --nodaemonize --fpm-config /www/fpm.conf
    restart: always
    environment: [GREETING]
    volumes: ["./www:/www:ro"]
    depends_on: {db: {condition: service_healthy}}
  db:
    image: registry.test/debian:stable
    command:
      - sh
      - -ec
      - |
        install -d -o www-data /data /run/mysqld
        [ -d /data/mysql ] || mariadb-install-db --user=www-data --datadir=/data --skip-test-db
        echo "create database if not exists shop;" > /init.sql
        echo "grant all on shop.* to shop identified by 'example';" >> /init.sql
        exec mariadbd --user=www-data --datadir=/data --init-file=/init.sql --skip-name-resolve
    restart: always
    environment: [GREETING]
    volumes: ["data:/data"]
    healthcheck: {test: "mariadb -h 127.0.0.1 -u shop -pexample -e 'select 1'", interval: 2s, retries: 100}

volumes:
  data:
