#!/usr/bin/env bash
# Measures one server with TLS and logins, and prints a table. That takes about ten minutes on a quiet machine. It needs gcc, libssl-dev and Python.
#   ./bench.sh [--against CHECKOUT...] [--only GROUP,...] [--cluster] [--plain] [ROUNDS]
#   ./bench.sh --only PART [ROUNDS]
# ROUNDS are 3 by default. --against measures the servers of other checkouts in turn with this one, and compares each row with the best of them.
# Each checkout needs 4 GB of disk. BENCH_REPORT names a file that gets the table so far after each round. The first four groups run by default.
# --cluster runs the first five groups on three nodes. --plain turns off TLS and logins, which the clients of only the first six groups use.
#   throughput writing and reading, with the requests of Java's client
#   latency    one record at a time, and 50,000 records/s
#   dotnet     StreamHouse's client
#   rates      a lower and a higher steady rate
#   coordinating  transactions, offsets and the creation of partitions
#   agent      the processor time and the GETs that a GB costs an agent of a fleet
#   idle       idle consumers, many connections, and the metadata of many partitions
#   confluent  StreamHouse's client beside Confluent.Kafka
#   tail       a producer's p99 beside background work; needs kcat
#   growth     the cost of ten times the partitions, connections, groups and objects
#   disk       a long write alone
#   bucket     reading from an S3 server
#   bare       the server beside a program in C that only writes, syncs and sends
# Each part is a file in bench/. Its table shows median, minimum and maximum.
#   fleet      how several servers move partitions
#   api        the way through an API server
#   requests   an API server and an agent beside one server, and the cost of a request in a fleet
#   merging    producers and consumers with and without merging
#   compaction the bytes that a processor compacts in a second, and the cost of 1 and 10 million keys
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
#   console    the first page of the web console, and the cost of an open tab
#   everyday   typed handlers beside Confluent.Kafka and on a queue, imports, streamctl's formats, and the lag of 5,000 topics
#   checkpoints  a million rows beside pg_dump and pg_restore, and a branch beside a copy
#   backups    5 GB beside rclone, and the memory at 1 and 10 GB; needs rclone and 21 GB of disk
#   regions    mirrors and active-active topics beside a librdkafka loop and JetStream; bench/regions.sh says what it needs
#   split      a split under 20,000 records/s of librdkafka, beside CreatePartitions; ten rounds take about four minutes
#   queues     work queues beside JetStream and RabbitMQ; bench/queues.sh says what it needs
#   outbox     the saves and the relay of an outbox in PostgreSQL, and a shop beside Wolverine
#   registry   look-ups of schemas, the checks of produced records, and the memory of 100,000 versions; needs wrk
set -euo pipefail
cd "$(dirname "$0")"
rounds=3 others=() only= site=server security=secure
usage() { sed -n '2,/^set /s/^# //p' "$0" >&2; exit 2; }
while [ $# -gt 0 ]; do
  case $1 in
    --only) only=${2:-}; [ -n "$only" ] || usage; shift ;;
    --cluster) site=cluster ;;
    --plain) security=plain ;;
    --against) [ -x "${2:-}/build.sh" ] || usage; others+=("$2"); shift ;;
    [1-9] | [1-9][0-9]) rounds=$1 ;;
    *) [ ${#others[@]} -gt 0 ] && [ -x "$1/build.sh" ] || usage; others+=("$1") ;;
  esac
  shift
done

case $only in
  fleet | api | requests | merging | compaction | scaling | puts | telemetry | rights | zones | txn | cluster | console | search) ;;
  balance | quorum | everyday | checkpoints | backups | cold | regions | split | queues | outbox | registry | raft) ;;
  *)
    [[ $only, =~ ^(,|((throughput|latency|dotnet|rates|coordinating|agent|idle|confluent|tail|growth|disk|bucket|bare),)+)$ ]] || usage
    exec bench/against.sh "$rounds" "$only" "$site" "$security" "${others[@]}" ;;
esac
[ ${#others[@]} = 0 ] && [ "$site $security" = "server secure" ] || usage
[ "$only" != raft ] || exec bench/raft.sh "$rounds"
exec bench/run.sh "$rounds" "$only"
