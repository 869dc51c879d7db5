#!/usr/bin/env bash
# Shows StreamHouse at work, and checks the result. The exit status is 0 only if all acknowledged records are there.
#   ./demo.sh complete               one server: three topics, 90 records, and the objects that hold them
#   ./demo.sh distributed [--keep]   three agents and two API servers over PostgreSQL and S3. One of each is killed. --keep leaves them running
#   ./demo.sh cluster [--keep]       three nodes and nothing else. They are killed, wiped and replaced under load. --keep leaves them running
#   ./demo.sh recovery               a fleet under load loses a topic, gets bad records, loses its database, and then loses everything
#   ./demo.sh regions                clients fail over to another region and back. Then three regions write the same keys through a network cut
#   ./demo.sh elastic                three nodes find a skewed load and even it out. Then a hot topic is split, and each key keeps its order
#   ./demo.sh queue                  twenty workers share a queue. Some are slow or killed, one record is poison, and a node dies
set -euo pipefail
cd "$(dirname "$0")"

case ${1:-} in
  complete | distributed | cluster | recovery | regions | elastic | queue) ;;
  *) sed -n '2,9p' "$0" >&2; exit 2 ;;
esac
eng/test-tools.sh
./build.sh
exec "demo/$1.sh" "${@:2}"
