
# The functions of remote.sh for the user's plugins.
restart_due=/run/swarmd-restart-due

# plugin_facts
plugin_facts() {
  await_installation
  echo "folder $(swarmd plugins --folder)"
  [ ! -e $restart_due ] || echo restart_due
  for file in $configuration /etc/swarmd/plugins.d/*.yaml; do
    [ ! -f "$file" ] || echo "yaml $(base64 "$file" | tr -d '\n') $file"
  done
  plugin_files /usr/local/lib/swarmd-plugins/abi-*
}

# plugin_files FOLDER...: a relative folder starts where the service runs.
plugin_files() {
  cd /
  for folder; do
    folder=$(readlink -f "$folder") || continue
    case $folder in /opt/swarmd/*/lib*/swarmd/plugins | /usr/lib*/swarmd/plugins) continue ;; esac
    for file in "$folder"/libswarm_*.so; do
      [ ! -f "$file" ] || echo "file $(sha256sum < "$file" | cut -d ' ' -f 1) $file"
    done
  done
}

plugin_names() { swarmd --config $configuration plugins 2> /dev/null | cut -d ' ' -f 1; }

# change_files LIST ROOT: each line of the list has a new file, or "-" to delete, and a path below ROOT.
change_files() {
  umask 022
  while read -r new path; do
    if [ "$new" = - ]; then rm -f "$2$path" && continue; fi
    mkdir -p "$2${path%/*}"
    # Settings may have passwords.
    (case $path in *.yaml) umask 027 ;; esac; rm -f "$2$path.part"; cat "$new" > "$2$path.part") || return
    case $path in *.yaml) chgrp swarmd "$2$path.part" 2> /dev/null || true ;; esac
    sync "$2$path.part" && mv "$2$path.part" "$2$path" || return
  done < "$1"
}

# put_files UPLOAD-FOLDER
put_files() { (cd "$1" && change_files changes ""); }

# restart_node UNLOCK-KEY
restart_node() {
  if [ -d /run/systemd/system ]; then systemctl restart swarmd; else /opt/swarmd/current/service restart; fi || return
  # A machine that has yet to join never gets ready.
  state=$(setting state_dir)
  [ ! -e "${state:-/var/lib/swarmd}/certificates/swarm-node.crt" ] || await_ready "$1"
}

# install_plugins CLOCK-OFFSET UNLOCK-KEY: install_release calls it in the upload folder.
install_plugins() {
  # The check runs on a copy, so that the node can start at any time.
  trial=/usr/local/lib/swarmd-trial
  trap 'rm -rf $trial' EXIT
  rm -rf $trial
  (umask 022 && mkdir -p $trial/etc/swarmd/plugins.d && chmod 700 $trial)
  for file in $configuration /etc/swarmd/plugins.d/*.yaml; do [ ! -f "$file" ] || cp "$file" "$trial$file"; done
  change_files changes $trial
  said=$(swarmd --plugin-path "$trial$(swarmd plugins --folder)" config check $trial$configuration 2>&1) ||
    { echo "swarmd refuses the change, so this node stays as it is: $(echo "$said" | sed "/^Warning: /d; s|$trial||g")"; return 1; }
  # Builds are listed before the settings that use them, so the reverse order undoes them.
  number=0
  sed '1!G; h; $!d' changes | while read -r _ path; do
    number=$((number + 1))
    if [ -e "$path" ]; then cp "$path" $trial/$number && echo "$trial/$number $path"; else echo "- $path"; fi
  done > $trial/undo
  : > $restart_due
  if change_files changes "" && restart_node "$2"; then rm $restart_due && return; fi
  if [ -d /run/systemd/system ]; then journalctl --no-pager --output cat --identifier swarmd --lines 5 || true; fi
  change_files $trial/undo ""
  echo "swarmd did not come back with the change, so this node has its former plugins again"
  restart_node "$2" && rm $restart_due
  return 1
}
