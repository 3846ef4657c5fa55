#!/busybox sh
# The programs of the shop. Each reports its events to the run; history.py reads them.
# A web server also runs this file, without an argument, for each order.
me="$WHO $V ${IMAGE:-loaded} $(hostname)"
report() { echo "$1 $me" > /shared/reports; }
# On a full disk the task fails, as a real program would. It must not run on without its pages.
prepare() { mkdir -p /www/cgi-bin && cp "$0" /www/cgi-bin/order || exit 1; }
listen() { httpd -h /www -p "$1"; }
pause() { sleep "$1" & wait $!; }

case ${1:-order-${TASK%/*}} in
  web)
    # It finishes the requests that are under way.
    trap 'report stops; sleep 0.3; exit 0' TERM
    report starts
    prepare
    echo "$(cat /run/secrets/word) $me" > /www/index.html || exit 1
    case $2 in
      crash) echo broken; exit 3 ;;
      never-healthy) pause 99999 ;;
      loopback) listen 127.0.0.1:80; pause 99999 ;;
      slow) pause 4 ;;
    esac
    pause "$(cat /shared/start-seconds)"
    report serves
    listen 80
    pause 99999 ;;
  order-web)
    printf '\r\n'
    exec timeout 8 wget -qO- "db/cgi-bin/order?$QUERY_STRING" ;;
  db)
    trap 'report stops; exit 0' USR1
    report starts
    prepare
    listen 80
    # A row has eight bytes, so a full disk cannot tear it. A second writer would repeat a number.
    row=$(tail -1 /data/rows)
    while :; do
      row=$((row + 1))
      printf '%7d\n' $row >> /data/rows && sync /data/rows /data || exit 1
      pause 1
    done ;;
  order-db)
    printf '\r\n'
    printf '%7d\n' "$QUERY_STRING" >> /data/orders && sync /data/orders /data && echo committed ;;
  migrate)
    trap 'report stops; exit 1' TERM
    report starts
    pause "$2"
    report ends ;;
  postgresql)
    report starts
    install -d -o postgres /data/pg
    PATH=/usr/lib/postgresql/15/bin:$PATH
    as="/usr/bin/setpriv --reuid postgres --regid postgres --init-groups"
    [ -s /data/pg/PG_VERSION ] || $as initdb --no-sync -D /data/pg
    exec $as postgres -D /data/pg ;;
  page)
    trap 'exit 0' TERM
    prepare
    echo "$2" > /www/index.html || exit 1
    listen 80
    pause 99999 ;;
  idle)
    trap 'exit 0' TERM
    report starts
    pause 99999 ;;
esac
