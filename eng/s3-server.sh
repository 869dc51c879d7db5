#!/usr/bin/env bash
# A real S3 server for tests: a Ceph RADOS Gateway with an in-memory store, on loopback.
#   eng/s3-server.sh start DIR PORT   starts it and prints the environment variables for its clients. It has no buckets yet
#   eng/s3-server.sh start DIR PORT PEM   the same with HTTPS. The file has the key and the certificate
#   eng/s3-server.sh collect DIR      frees the memory of large objects that were deleted
#   eng/s3-server.sh purge DIR BUCKET deletes a bucket, and frees its memory
#   eng/s3-server.sh stop DIR         stops its processes and deletes DIR
# Needs Debian's packages ceph-mon, ceph-osd, ceph-common and radosgw. Installs them if it runs as root.
set -euo pipefail
. "$(dirname "$0")/harness.sh"

usage() { sed -n '2,8p' "$0" >&2; exit 2; }
[ $# -ge 2 ] || usage
command=$1
dir=$2

install_packages() {
  for tool in ceph-mon ceph-osd monmaptool radosgw radosgw-admin; do
    command -v "$tool" >/dev/null && continue
    if [ "$(id -u)" != 0 ] || ! command -v apt-get >/dev/null; then
      echo "$tool is missing. Install ceph-mon, ceph-osd, ceph-common and radosgw." >&2
      exit 3
    fi
    export DEBIAN_FRONTEND=noninteractive
    apt-get install -y -qq --no-install-recommends ceph-mon ceph-osd ceph-common radosgw >/dev/null 2>&1 \
      || { apt-get update -qq && apt-get install -y -qq --no-install-recommends ceph-mon ceph-osd ceph-common radosgw >/dev/null; }
    return
  done
}

write_config() {
  local part
  cat > "$dir/ceph.conf" <<CONF
[global]
fsid = $1
mon initial members = a
mon host = v1:127.0.0.1:$mon_port
monmap = $dir/monmap
mon data = $dir/mon
mon data avail crit = 0
mon data avail warn = 0
mon tick interval = 1
paxos propose interval = 0.05
paxos min wait = 0.01
public addr = 127.0.0.1
cluster addr = 127.0.0.1
ms bind msgr2 = false
ms bind port min = $((mon_port + 1))
ms bind port max = $((mon_port + 99))
auth cluster required = none
auth service required = none
auth client required = none
run dir = $dir/run
pid file = $dir/run/\$name.pid
admin socket = $dir/run/\$name.asok
log file = $dir/log/\$name.log
mon cluster log file = $dir/log/cluster.log
heartbeat file =
osd data = $dir/osd
osd objectstore = memstore
memstore device bytes = 12884901888
osd numa auto affinity = false
osd max write size = 128
osd pool default size = 1
osd pool default min size = 1
osd pool default pg num = 1
osd pool default pg autoscale mode = off
osd crush chooseleaf type = 0
mon allow pool size one = true
mon warn on pool no redundancy = false
mon max pg per osd = 1000
rgw frontends = beast ${pem:+ssl_}endpoint=127.0.0.1:$port ${pem:+ssl_certificate=$pem} tcp_nodelay=1
rgw data = $dir/rgw
rgw thread pool size = 32
rgw enable usage log = false
rgw enable ops log = false
rgw enable gc threads = false
rgw enable quota threads = false
rgw dynamic resharding = false
rgw run sync thread = false
osd enable op tracker = false
throttler perf counter = false
ms crc data = false
CONF
  # The daemons format debug messages for a log in memory, even if they write none of them.
  for part in ms osd optracker objclass objecter rados memstore rgw rgw_access rgw_notification rgw_datacache mon monc paxos auth throttle finisher; do
    echo "debug $part = 0/0"
  done >>"$dir/ceph.conf"
}

# Now and then a daemon fails to start. Then start over with other internal ports.
start() {
  install_packages
  local attempt
  for attempt in 1 2 3 4; do
    # The monitor and the store need ports too: use a free block below the range for client connections.
    mon_port=$((20000 + (port + attempt * 7 + RANDOM) % 100 * 100))
    if listens "$mon_port"; then continue; fi
    mkdir -p "$dir"/{mon,osd,run,log,rgw}
    dir=$(cd "$dir" && pwd)
    if launch >"$dir/log/start.log" 2>&1; then
      printf 'AWS_ENDPOINT_URL=%s\nAWS_ACCESS_KEY_ID=TESTKEY\nAWS_SECRET_ACCESS_KEY=TESTSECRET\nAWS_ALLOW_HTTP=true\n' \
        "http${pem:+s}://127.0.0.1:$port"
      return
    fi
    tail -5 "$dir/log/start.log" >&2 || true
    stop
  done
  echo "the S3 server did not start on port $port" >&2
  exit 1
}

launch() {
  local cluster osd step=(timeout -k 1 15) conf=(-c "$dir/ceph.conf")
  local class=(--rgw-zonegroup default --rgw-zone default --placement-id default-placement --storage-class STANDARD_IA)
  cluster=$(cat /proc/sys/kernel/random/uuid)
  osd=$(cat /proc/sys/kernel/random/uuid)
  write_config "$cluster"
  export CEPH_CONF="$dir/ceph.conf"
  # Joined with && because "set -e" has no effect inside a condition.
  "${step[@]}" monmaptool --create --clobber --fsid "$cluster" --addv a "[v1:127.0.0.1:$mon_port]" "$dir/monmap" \
    && "${step[@]}" ceph-mon "${conf[@]}" -i a --mkfs --monmap "$dir/monmap" \
    && "${step[@]}" ceph-mon "${conf[@]}" -i a \
    && "${step[@]}" ceph "${conf[@]}" osd new "$osd" 0 \
    && "${step[@]}" ceph-osd "${conf[@]}" -i 0 --mkfs --osd-uuid "$osd" \
    && start_store "${conf[@]}" \
    && "${step[@]}" radosgw-admin "${conf[@]}" user create --uid=test --display-name=test --access-key=TESTKEY --secret-key=TESTSECRET \
    && "${step[@]}" radosgw-admin "${conf[@]}" zonegroup placement add "${class[@]}" \
    && "${step[@]}" radosgw-admin "${conf[@]}" zone placement add "${class[@]}" --data-pool default.rgw.buckets.data \
    && "${step[@]}" radosgw "${conf[@]}" -n client.rgw.a \
    && await 20 '' listens "$port"
}

# A monitor that has just started sometimes rejects the store's first call ("wrong fsid").
start_store() {
  local _
  for _ in 1 2 3 4 5; do
    if timeout -k 1 15 ceph-osd "$@" -i 0; then return 0; fi
    sleep 0.2
  done
  return 1
}

stop() {
  local file
  for file in "$dir"/run/*.pid; do
    [ ! -e "$file" ] || end_processes KILL "$(cat "$file")"
  done
  rm -rf "$dir"
}

case $command in
  start)
    [ $# = 3 ] || [ $# = 4 ] || usage
    port=$3 pem=${4:-}
    start
    ;;
  collect) radosgw-admin -c "$dir/ceph.conf" --admin-socket "" gc process --include-all ;;
  purge) radosgw-admin -c "$dir/ceph.conf" --admin-socket "" bucket rm --bucket "${3:?}" --purge-objects --bypass-gc ;;
  stop) stop ;;
  *) usage ;;
esac
