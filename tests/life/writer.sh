# The application of the project. It appends rows to $FOLDER/rows; rows.py reads them.
# Like a database that writes its checkpoint, it goes on for a second after it is told to stop.
last=-1
number=0
trap 'last=$((number + 5))' TERM
[ "$ROLE" != database ] || echo 15 > "$FOLDER/PG_VERSION"
# A full disk may have torn the last row.
echo >> "$FOLDER/rows"
while [ $number -ne $last ]; do
  number=$((number + 1))
  # All machines have one kernel, and so the same clock.
  read -r clock _ < /proc/uptime
  echo "$number $clock $WRITER ." >> "$FOLDER/rows" || exit 1
  /busybox sleep 0.2
done
