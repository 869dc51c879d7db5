#!/usr/bin/env bash
# Measures the server and, in turn with it, its peers; prints a table. Takes about two minutes a round on a quiet machine.
#   ./bench.sh [--only PART | --against CHECKOUT... [--only GROUP,...]] [ROUNDS]
# ROUNDS are 3 by default. The tables show median, minimum and maximum. Each part is a file in bench/. The first two run by default.
#   native     with StreamHouse's client
#   kafka      with librdkafka
#   fleet      how several servers move partitions
#   api        the way through an API server
#   merging    producers and consumers with and without merging
#   compaction the bytes that a processor compacts in a second
#   balance    the detection of hot partitions, its cost, and a skewed load; bench/balance.sh says how long its rows take
#   cold       a producer beside a consumer of old records, with and without a cold server
#   scaling    1, 2 and 4 servers
#   puts       the latency on a slow store
#   telemetry  the server with and without the OTLP export
#   rights     the server with and without logins and 10,000 ACLs
#   search     searches in records, and the live tail in a browser
#   zones      appends by reference and forwarding, over three zones
#   txn        syncs of a transaction, and read_committed against read_uncommitted
#   raft       StreamHouse.Raft.Hosting beside etcd and DotNext; ten rounds take about five minutes
#   cluster    a Raft cluster beside etcd and a fleet
#   quorum     quorum topics beside JetStream and etcd; bench/quorum.sh says how to choose its rows
#   tail       a producer's p99 beside background work; needs kcat
#   growth     the cost of ten times the partitions, connections, groups and objects
#   console    the first page of the web console, and the cost of an open tab
#   everyday   typed handlers beside Confluent.Kafka, and imports of two sizes
#   checkpoints  a million rows beside pg_dump and pg_restore, and a branch beside a copy
#   backups    5 GB beside rclone, and the memory at 1 and 10 GB; needs rclone and 21 GB of disk
#   regions    mirrors and active-active topics beside a librdkafka loop and JetStream; bench/regions.sh says what it needs
#   split      a split under 20,000 records/s of librdkafka, beside CreatePartitions; ten rounds take about four minutes
#   registry   look-ups of schemas, the checks of produced records, and the memory of 100,000 versions; needs wrk
# --against measures the servers of other checkouts in turn with this one, and compares each row with the best of them.
# The groups of its rows are requests, writing, reading, coordinating, idle, tls and dotnet. It needs 3 GB of disk for each checkout.
# The groups disk (a long write alone) and bucket (reading from an S3 server) run only on request.
# BENCH_REPORT names a file that gets the table so far after each round of --against.
set -euo pipefail
cd "$(dirname "$0")"
parts=(native kafka) rounds=3 others=() only=
usage() { sed -n '2,/^set /s/^# //p' "$0" >&2; exit 2; }
while [ $# -gt 0 ]; do
  case $1 in
    --only) only=${2:-}; [ -n "$only" ] || usage; shift ;;
    --against) [ -x "${2:-}/build.sh" ] || usage; others+=("$2"); shift ;;
    [1-9] | [1-9][0-9]) rounds=$1 ;;
    *) [ ${#others[@]} -gt 0 ] && [ -x "$1/build.sh" ] || usage; others+=("$1") ;;
  esac
  shift
done

if [ ${#others[@]} -gt 0 ] || [[ $only =~ ^(tail|growth|disk|bucket)$ ]]; then
  exec bench/against.sh "$rounds" "$only" "${others[@]}"
fi
case $only in
  '') ;;
  native | kafka | fleet | api | merging | compaction | scaling | puts | telemetry | rights | zones | txn | raft | cluster | console | search)
    parts=("$only") ;;
  balance | quorum | everyday | checkpoints | backups | cold | regions | split | registry) parts=("$only") ;;
  *) usage ;;
esac

[ "$only" != raft ] || exec bench/raft.sh "$rounds"
exec bench/run.sh "$rounds" "${parts[@]}"
