#!/usr/bin/env bash
# Starts the servers of a soak, and kills one now and then while run.py loads and judges them. Called by soak.sh, in a mount namespace of its own.
set -euo pipefail
kind=$1 minutes=$2

. demo/harness.sh
results=artifacts/soak/$kind
names=(node-1 node-2 node-3)
disk_mib=1024
kill_seconds=300

finish() {
  local name
  crash "${!pids[@]}" 2>/dev/null || true
  cp "$folder"/node-*.log "$results" 2>/dev/null || true
  for name in "${names[@]}"; do ! mountpoint -q "$folder/$name" || umount --lazy "$folder/$name"; done
  clean_up
}
trap finish EXIT
rm -rf "$results"
mkdir -p "$results"

# The hour stands for months. So what is kept for days is kept for minutes. All other settings have their defaults.
settings=(
  Lifecycle:RetentionInterval=10s Lifecycle:EraseWithin=40m Lifecycle:TombstoneRetention=5m
  Lifecycle:OrphanScanInterval=5m Lifecycle:OrphanAge=5m Lifecycle:OrphanRetention=5m
  Transactions:IdRetention=5m Groups:OffsetsRetention=5m Groups:OffsetsCheckInterval=1m Tail:ProducersMax=1000
  "TlsCertificatePath=$folder/clients.pem" "TlsKeyPath=$folder/clients.key"
)

# make_certificate NAME: makes an authority, and one certificate of it.
make_certificate() {
  local request=(openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 30) path=$folder/$1
  "${request[@]}" -subj "/CN=$1-ca" -keyout "$path-ca.key" -out "$path-ca.pem"
  "${request[@]}" -subj "/CN=$1" -CA "$path-ca.pem" -CAkey "$path-ca.key" -keyout "$path.key" -out "$path.pem" \
    -addext basicConstraints=CA:FALSE -addext subjectAltName=DNS:localhost,IP:127.0.0.1
} 2>/dev/null

make_disk() {
  truncate --size "${disk_mib}M" "$folder/$1.img"
  mkfs.ext4 -q -m 0 "$folder/$1.img"
  mkdir "$folder/$1"
  mount -o loop "$folder/$1.img" "$folder/$1"
}

# serve NAME: starts a server with the heap that .NET takes in a container of 512 MiB.
serve() {
  local setting options=()
  local -x DOTNET_GCHeapHardLimit=0x18000000 STREAMHOUSE_SECURITY__ADMIN_PASSWORD
  STREAMHOUSE_SECURITY__ADMIN_PASSWORD=$(cat "$folder/admin.password")
  for setting in "${settings[@]}"; do options+=(--set "$setting"); done
  if [ "$kind" = cluster ]; then
    node "$1" "${options[@]}"
  else
    fixed_kafka_port=${kafka_port[$1]} start "$1" --set Mode=Distributed --set "Peers:Port=${peer_port[$1]}" --create-bucket "${options[@]}"
  fi
}

as_admin() { ctl node-1 "$@" --tls-ca "$folder/clients-ca.pem" --user admin --password-file "$folder/admin.password"; }

say "Starting a $kind of three servers with TLS, logins and 512 MiB each"
make_certificate clients
for user in admin shop; do (umask 077; openssl rand -hex 16 >"$folder/$user.password"); done
if [ "$kind" = cluster ]; then
  for name in "${names[@]}"; do make_disk "$name"; done
else
  new_database
  new_s3
fi
for name in "${names[@]}"; do serve "$name"; done
ready "${names[@]}"
as_admin user add shop <"$folder/shop.password" >/dev/null
for resource in --topic --group --transactional-id; do as_admin acl add shop all $resource shop. --prefix >/dev/null; done

say "Loading it for $minutes minutes. node-2 or node-3 is killed every $((kill_seconds / 60)) minutes"
client run /usr/bin/python3 -B demo/soak/run.py "$folder" "$results" "$minutes" "$disk_mib"

# node-1 is never killed, because a new process would hide what the old one has gathered.
kills=0 began=$SECONDS
while kill -0 "${pids[run]}" 2>/dev/null; do
  sleep 5
  if [ $((SECONDS - began)) -ge $((kill_seconds * kills + kill_seconds / 2)) ] && [ $((SECONDS - began)) -lt $((minutes * 60 - 60)) ]; then
    victim=node-$((2 + kills % 2))
    kills=$((kills + 1))
    date +%s >>"$folder/kills"
    rm "$folder/$victim.json"
    crash "$victim"
    sleep $((2 + RANDOM % 15))
    serve "$victim"
    ready "$victim"
    [ "$kind" = cluster ] || eng/s3-server.sh collect "$folder/s3"
  fi
done
await_end run
