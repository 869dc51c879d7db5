#!/usr/bin/env bash
# Builds the checkouts and the clients, then runs the comparison in bench/against/. Called by bench.sh.
#   bench/against.sh ROUNDS GROUPS server|cluster secure|plain [CHECKOUT...]
set -euo pipefail
rounds=$1 only=$2 site=$3 security=$4 others=("${@:5}")

for checkout in "${others[@]}" .; do "$checkout/build.sh"; done
. bench/lib.sh
build_load kload
gcc -O2 bench/kafka/disk.c -o "$work/disk"
gcc -O2 -pthread bench/kafka/bare.c -o "$work/bare"

certify() { openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes "$@" 2>/dev/null; }
certify -subj /CN=authority -keyout "$work/authority.key" -out "$work/authority.pem"
certify -subj /CN=localhost -keyout "$work/key.pem" -out "$work/certificate.pem" -CA "$work/authority.pem" -CAkey "$work/authority.key" \
  -addext basicConstraints=CA:FALSE -addext subjectAltName=DNS:localhost,IP:127.0.0.1
for name in password secret; do (umask 077; openssl rand -hex 32 | tr -d '\n' >"$work/$name"); done

if [[ ,$only, =~ ,(coordinating|idle|confluent|tail|growth|disk|bucket), ]]; then
  . bench/kafka.sh
  prepare_kafka
fi
if [[ ,$only, = *,confluent,* ]]; then
  dotnet build bench/StreamHouse.ConfluentBenchmark --configuration Release --output "$work/confluent" --nologo --verbosity quiet >&2
fi
if [[ ,$only, =~ ,(bucket|agent), ]]; then
  cat "$work/key.pem" "$work/certificate.pem" >"$work/s3.pem"
  if [ "$security" = secure ]; then start_stores "$work/s3.pem"; else start_stores; fi
  export BENCH_DATABASE=$DATABASE_URL SSL_CERT_FILE=$work/authority.pem AWS_CA_BUNDLE=$work/authority.pem
  unset DATABASE_URL STREAMHOUSE_BUCKET
fi
python3 -B bench/against/compare.py --tools "$work" --rounds "$rounds" --only "$only" --site "$site" --security "$security" "${others[@]}" .
