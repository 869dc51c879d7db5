#!/usr/bin/env bash
# Builds the checkouts and the clients, then runs the comparison in bench/against/. Called by bench.sh.
#   bench/against.sh ROUNDS GROUPS [CHECKOUT...]
set -euo pipefail
rounds=$1 only=$2 others=("${@:3}")

for checkout in "${others[@]}" .; do "$checkout/build.sh"; done
. bench/lib.sh
gcc -O2 -march=native bench/kafka/kload.c -o "$work/kload"
gcc -O2 bench/kafka/disk.c -o "$work/disk"
gcc -O2 -pthread bench/kafka/bare.c -o "$work/bare"
if [[ ,$only, =~ ,(coordinating|idle|tls|confluent|tail|growth|disk|bucket), ]]; then
  . bench/kafka.sh
  prepare_kafka
  openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=localhost -keyout "$work/key.pem" -out "$work/certificate.pem" 2>/dev/null
fi
if [[ ,$only, = *,confluent,* ]]; then
  dotnet build bench/StreamHouse.ConfluentBenchmark --configuration Release --output "$work/confluent" --nologo --verbosity quiet >&2
fi
if [[ ,$only, = *,bucket,* ]]; then
  start_stores
  unset DATABASE_URL STREAMHOUSE_BUCKET
fi
python3 -B bench/against/compare.py --tools "$work" --rounds "$rounds" --only "$only" "${others[@]}" .
