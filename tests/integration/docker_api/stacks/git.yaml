# A Git server with a database; SSH has a port of its own.
version: "3.8"
services:
  git:
    image: gitea/gitea:1
    environment:
      - USER_UID=1000
      - GITEA__database__HOST=db:3306
    ports: ["3001:3000", "2222:22/tcp"]
    volumes: ["repositories:/data", "/etc/localtime:/etc/localtime:ro"]
    restart: always
  db:
    image: mariadb:10
    environment: {MYSQL_RANDOM_ROOT_PASSWORD: "1", MYSQL_DATABASE: gitea}
    volumes: ["db:/var/lib/mysql"]
    restart: unless-stopped
volumes:
  repositories:
  db:
