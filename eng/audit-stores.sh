#!/usr/bin/env bash
# Runs the contract of object stores and the fleet's audit over other real stores, with PostgreSQL 18. All servers listen only on loopback.
#   eng/audit-stores.sh [minio] [seaweedfs] [pgbouncer]   without a name it runs all. pgbouncer is MinIO, with PgBouncer in transaction mode
# Needs micromamba, which installs the servers from conda-forge, and the integration tests as ./test.sh builds them.
#   STREAMHOUSE_TEST_CONDA     a folder that keeps the installation for the next run. The user postgres must be able to read it
#   STREAMHOUSE_TEST_CLASSES   other test classes to run, separated by spaces
#   STREAMHOUSE_TEST_LONG=1    50 faults, and the audit in which servers lose a store
set -euo pipefail
cd "$(dirname "$0")/.."
. eng/harness.sh

[ $# -gt 0 ] || set -- minio seaweedfs pgbouncer
for store in "$@"; do
  case $store in minio | seaweedfs | pgbouncer) ;; *) sed -n '2,7p' "$0" >&2; exit 2 ;; esac
done
tests=tests/StreamHouse.IntegrationTests/bin/Release/net11.0/StreamHouse.IntegrationTests
[ -x "$tests" ] || { echo "The tests are not built. Run: dotnet build tests/StreamHouse.IntegrationTests -c Release" >&2; exit 3; }

server=
stop() { end_processes KILL "$server"; server=; }
make_work stop
conda=${STREAMHOUSE_TEST_CONDA:-$work/conda}

if [ ! -x "$conda/bin/weed" ]; then
  command -v micromamba >/dev/null || { echo "micromamba is missing. It installs MinIO, SeaweedFS and PostgreSQL 18." >&2; exit 3; }
  micromamba create -q -y -p "$conda" -c conda-forge minio-server seaweedfs postgresql=18
fi

start_minio() {
  "$conda/bin/minio" --version | sed -n 1p
  MINIO_ROOT_USER=TESTKEY MINIO_ROOT_PASSWORD=TESTSECRET MINIO_UPDATE=off MINIO_CALLHOME_ENABLE=off MINIO_BROWSER=off \
    "$conda/bin/minio" server --quiet --certs-dir "$dir/certs" --address "127.0.0.1:$port" "$dir/data" >"$dir/log" 2>&1 &
  server=$!
}

start_seaweedfs() {
  local part ports=()
  for part in master volume filer; do ports+=("-$part.port=$(free_port)" "-$part.port.grpc=$(free_port)"); done
  basename "$conda"/conda-meta/seaweedfs-*.json .json
  AWS_ACCESS_KEY_ID=TESTKEY AWS_SECRET_ACCESS_KEY=TESTSECRET \
    "$conda/bin/weed" -logdir="$dir" server -dir="$dir/data" -ip=127.0.0.1 -ip.bind=127.0.0.1 -master.telemetry=false "${ports[@]}" \
    -s3 -s3.ip.bind=127.0.0.1 -s3.port="$port" -s3.port.grpc="$(free_port)" -s3.port.iceberg=0 \
    -filer.localSocket="$dir/filer.sock" -s3.localSocket="$dir/s3.sock" \
    -volume.max=200 -master.volumeSizeLimitMB=256 -master.volumePreallocate=false >"$dir/log" 2>&1 &
  server=$!
}

# A store accepts connections some time before it can store an object.
takes_objects() {
  local put=(curl -fs -m 20 -o /dev/null --noproxy '*' -X PUT --aws-sigv4 aws:amz:us-east-1:s3 --user TESTKEY:TESTSECRET
    -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD')
  "${put[@]}" "$endpoint/ready" || true
  "${put[@]}" --data-binary yes "$endpoint/ready/ready"
}

failed=()
for store in "$@"; do
  dir=$work/$store
  port=$(free_port)
  endpoint=http://127.0.0.1:$port
  mkdir -p "$dir/data"
  "$conda/bin/postgres" --version
  if [ "$store" = pgbouncer ]; then
    export STREAMHOUSE_TEST_POOL_MODE=transaction
    read -r -a names <<<"${STREAMHOUSE_TEST_CLASSES:-FleetAuditTests}"
    start_minio
  else
    unset STREAMHOUSE_TEST_POOL_MODE
    read -r -a names <<<"${STREAMHOUSE_TEST_CLASSES:-S3ObjectStoreTests S3VersioningTests FleetAuditTests}"
    "start_$store"
  fi
  await 180 "$server" takes_objects || { tail -20 "$dir/log" >&2; echo "$store did not start." >&2; exit 1; }
  except=()
  # A skipped test counts as failed here, and this one runs only in long rounds.
  [ "${STREAMHOUSE_TEST_LONG:-}" = 1 ] || except+=(-method- '*.Agents_and_API_servers_lose_each_store_in_every_way_and_no_client_notices')
  if [ "$store" = seaweedfs ]; then
    # SeaweedFS lists "a/b" before "a-b", and an administrator's PUT creates a missing bucket. Neither concerns a server: see docs/operate/stores.md.
    except+=(-method- '*.Listing_pages_through_keys_in_order_within_the_prefix' -method- '*.A_wrong_bucket_key_secret_or_address_says_what_to_correct')
  fi
  for name in "${names[@]}"; do
    STREAMHOUSE_TEST_S3_ENDPOINT=$endpoint STREAMHOUSE_TEST_POSTGRES_BIN=$conda/bin \
      env STREAMHOUSE_TEST_ALL=1 "$tests" -noLogo -showLiveOutput -failSkips -class "*.$name" "${except[@]}" || failed+=("$name over $store")
  done
  stop
done
[ ${#failed[@]} = 0 ] || { printf 'Failed: %s\n' "${failed[@]}" >&2; exit 1; }
echo "Passed over: $*"
