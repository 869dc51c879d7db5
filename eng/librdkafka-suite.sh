#!/usr/bin/env bash
# Runs librdkafka's test suite (2.0.2, from Debian's source package) against this server, each test alone, and compares the results with the table in
# librdkafka-suite.md. Fails if a test fails that passes according to the table, or if a test has no row.
#   eng/librdkafka-suite.sh [--quick] [TEST...]
#     TEST      numbers such as 0012. By default, all tests that pass according to the table
#     --quick   the suite's quick mode: fewer rounds, less data, some tests skipped
# eng/librdkafka.sh builds the suite outside the repository. The server is STREAMHOUSE_SERVER, by default artifacts/streamhouse, with a temporary data
# folder. KEEP=1 keeps the logs of the server and the tests in TMPDIR.
set -euo pipefail
cd "$(dirname "$0")/.."

page=eng/librdkafka-suite.md
seconds_max=900 mode='' tests=()
while [ $# -gt 0 ]; do
  case $1 in
    --quick) mode=-Q seconds_max=180 ;;
    -*) sed -n '2,8p' "$0" >&2; exit 2 ;;
    *) tests+=("$1") ;;
  esac
  shift
done

# A row of the table looks like this: | `0012_produce_consume` | passes |
[ ${#tests[@]} -gt 0 ] || mapfile -t tests < <(sed -nE 's/^\| `([0-9]{4})_[^`]*` \| passes.*/\1/p' "$page" | sort -u)

# Sets what a test needs besides a server.
#   scenarios  how the broker is configured, as the suite names it: default creates topics on first use, noautocreate does not.
#              secured is like default, with logins. Its ACLs let clients without a login do everything
#   parts      substrings of the subtests' names; each gets its own run. Empty for all subtests
#   options    options of the suite's runner
#   kafka      the broker version given to the suite, which selects tests by it
#   tools      set if the test needs kafka-topics.sh or kafka-acls.sh: the ones below, which call streamctl
#   conf       settings for all clients of the test, one on each line
needs() {
  scenarios=(default) parts=('') options='' kafka=3.3.0 tools='' conf=''
  case $1 in
    0045) scenarios=(default noautocreate) tools=1 ;;
    # The suite skips producers before 0.10 unless the SASL mechanism is GSSAPI. The clients here connect without SASL.
    0052) tools=1 conf=sasl.mechanisms=PLAIN ;;
    0047 | 0079) options=-k ;;
    # Only the subtests without a server. The others need SSL.
    0097) options=-l ;;
    # All subtests except AlterConfigs.
    0081) scenarios=(secured) parts=(unclean_destroy Topics Partitions DescribeConfigs Records Groups Offsets Acls) ;;
    # Outside quick mode, do_test_txn_concurrent_operations allows 5 s for a mock broker that responds after 5 s.
    0105) options=-Q ;;
    0107 | 0111) scenarios=(noautocreate) ;;
    0109 | 0115 | 0119) scenarios=(secured) tools=1 ;;
    0126) scenarios=(secured) conf=$(printf '%s\n' security.protocol=sasl_plaintext sasl.mechanisms=OAUTHBEARER \
      sasl.oauthbearer.{method=oidc,client.id=admin,client.secret=unused} "sasl.oauthbearer.token.endpoint.url=$VALID_OIDC_URL") ;;
    0135) scenarios=(secured) conf=$(printf '%s\n' security.protocol=sasl_plaintext sasl.{mechanisms=SCRAM-SHA-256,username=admin} \
      "sasl.password=$STREAMHOUSE_PASSWORD") ;;
    # All subtests except o_java_interop. u_multiple_subscription_changes runs alone: after the others in one process, the client crashes.
    0113) parts=(assign_ subscribe change_subscription u_multiple delete_topic add_partition wildcard max_poll_interval commit x_incremental lost_partitions) ;;
  esac
}

command -v jq >/dev/null || eng/test-tools.sh >&2
source=$(eng/librdkafka.sh tests)
suite=$source/tests
[ -n "${STREAMHOUSE_SERVER:-}" ] || [ -x artifacts/streamhouse ] || ./build.sh >&2

. eng/harness.sh
declare -A server=() processes=()
finish() { end_processes TERM "${processes[@]}"; }
make_work finish

issuer=http://127.0.0.1:$(free_port)
export VALID_OIDC_URL=$issuer/valid EXPIRED_TOKEN_OIDC_URL=$issuer/expired INVALID_OIDC_URL=$issuer/invalid
export STREAMHOUSE_USER=admin STREAMHOUSE_PASSWORD=admin-secret

# Starts the server of a scenario unless it is running.
serve() {
  local scenario=$1 data=$work/$1 create=true security=()
  [ -z "${server[$scenario]:-}" ] || return 0
  [ "$scenario" != noautocreate ] || create=false
  if [ "$scenario" = secured ]; then
    node eng/token-issuer.cjs "$issuer" &
    processes[issuer]=$!
    security=(--create-admin --set=Security:{AllowAnonymous=true,AdminPassword=$STREAMHOUSE_PASSWORD}
      --set=Security:Token{Keys="$issuer/keys",Issuer="$issuer",Audience=streamhouse})
  fi
  mkdir -p "$data/bin"
  # 0054 and 0059 write records with timestamps of 1970 and read them. Retention would delete them first.
  "${STREAMHOUSE_SERVER:-artifacts/streamhouse}" --data-dir "$data/data" --grpc-port 0 --http-port 0 --kafka-port 0 \
    --set "Kafka:AutoCreateTopics=$create" --set Lifecycle:RetentionInterval=1h "${security[@]}" >"$data/server.log" 2>&1 &
  processes[$scenario]=$!
  await 120 $! test -s "$data/data/endpoints.json" || { cat "$data/server.log" >&2; exit 1; }
  server[$scenario]=$(jq -r .kafka "$data/data/endpoints.json")
  local streamctl
  streamctl="$PWD/artifacts/streamctl --addr http://$(jq -r .grpc "$data/data/endpoints.json" | sed 's,^http://,,')"
  [ "$scenario" != secured ] || $streamctl acl add '*' all --topic '*' --group '*' --transactional-id '*' --cluster >/dev/null

  # kafka-topics.sh --bootstrap-server HOST:PORT (--create|--alter|--delete) --topic TOPIC [--OPTION VALUE]...
  cat >"$data/bin/kafka-topics.sh" <<END
#!/usr/bin/env bash
verb=\${3#--} topic=\$5 arguments=()
shift 5
while [ \$# -gt 0 ]; do
  [ "\$1" = --replication-factor ] || arguments+=("\$1" "\$2")
  shift 2
done
exec $streamctl topic "\$verb" "\$topic" "\${arguments[@]}"
END

  # kafka-acls.sh --bootstrap-server HOST:PORT --add --(allow|deny)-principal USER --operation OPERATION --(allow|deny)-host '*' --topic TOPIC
  cat >"$data/bin/kafka-acls.sh" <<END
#!/usr/bin/env bash
[ "\$4" = --allow-principal ] || deny=--deny
exec $streamctl acl add "\$5" "\${7,,}" --topic "\${11}" \$deny
END
  chmod +x "$data"/bin/*.sh
}

# run TEST SCENARIO PART: runs the subtests with PART in their names. Prints name, state, seconds, and the reason of a failure.
run() {
  local test=$1 scenario=$2 part=$3 code=0
  local log=$work/$test.$scenario${part:+.$part}.log report=$work/report.json
  printf 'bootstrap.servers=%s\n%s\n' "${server[$scenario]}" "$conf" >"$work/test.conf"
  rm -f "$report"
  (
    cd "$suite"
    export LD_LIBRARY_PATH=../src:../src-cpp RDKAFKA_TEST_CONF=$work/test.conf TEST_REPORT=$report TEST_KAFKA_VERSION=$kafka TESTS=$test
    # The suite skips all tests in a scenario that it does not know.
    export TEST_SCENARIO=${scenario/secured/default}
    [ -z "$part" ] || export SUBTESTS=$part
    [ -z "$tools" ] || export KAFKA_PATH=$work/$scenario BROKERS=${server[$scenario]}
    # shellcheck disable=SC2086
    exec timeout -k 5 "$seconds_max" ./test-runner -p1 -r $options $mode
  ) >"$log" 2>&1 </dev/null || code=$?

  local why
  why=$(grep -a -A1 "### Test \"$test" "$log" | tail -1 | tr '\t' ' ' | cut -c1-300) || true
  if ! jq -e .tests "$report" >/dev/null 2>&1; then
    printf '%s\t%s\t%s\t%s\n' "$(grep -oaE "\[$test[a-z0-9_]*" "$log" | tail -1 | tr -d '[' | grep . || echo "$test")" \
      "$([ $code = 124 ] && echo 'TIMED OUT' || echo "ENDED WITH $code")" "$seconds_max" "$why"
  elif [ -n "$part" ] && ! grep -aq "$part.*: PASS (" "$log" && ! grep -q '"FAILED"' "$report"; then
    printf '%s\tNO SUBTEST %s\t0\t\n' "$test" "$part"
  else
    # The report has a line for each test: "0012_produce_consume": {..., "state": "PASSED", ..., "duration": 1.234 }
    jq -r --arg test "$test" --arg why "$why" \
      '.tests[] | select(.name | startswith($test)) | [.name, .state, .duration, (if .state == "PASSED" then "" else $why end)] | @tsv' "$report"
  fi
}

# The worst run of a test counts. A skipped run counts only if all runs were skipped.
declare -A state=() seconds=() reason=()
record() {
  local name got took why
  while IFS=$'\t' read -r name got took why; do
    seconds[$name]=$(jq -n "${seconds[$name]:-0} + $took")
    case ${state[$name]:-SKIPPED}/$got in
      SKIPPED/* | PASSED/[!S]*) state[$name]=$got reason[$name]=$why ;;
    esac
  done
}

failed=0
fail() { failed=$((failed + 1)); echo "$1" >&2; }
row() { grep -E "^\| \`$1\` \|" "$page" || true; }

for test in "${tests[@]}"; do
  state=() seconds=() reason=()
  needs "$test"
  for scenario in "${scenarios[@]}"; do
    serve "$scenario"
    for part in "${parts[@]}"; do record < <(run "$test" "$scenario" "$part"); done
  done
  for name in $(printf '%s\n' "${!state[@]}" | sort); do
    printf '%-50s %-10s %7.1f s\n' "$name" "${state[$name]}" "${seconds[$name]}"
    [ -z "${reason[$name]}" ] || printf '    %s\n' "${reason[$name]}"
    case $(row "$name")/${state[$name]} in
      /*) fail "$name: no row in $page" ;;
      *'| passes'*/PASSED) ;;
      *'| passes'*/SKIPPED) [ -n "$mode" ] || fail "$name: $page says that it passes; the suite passed it over" ;;
      *'| passes'*) fail "$name: $page says that it passes" ;;
      */PASSED) fail "$name: passed, and $page says otherwise" ;;
    esac
  done
done

for name in $(sed -nE 's/^ +_TEST\(([0-9]{4}_[a-z0-9_]+),.*/\1/p' "$suite/test.c"); do
  [ -n "$(row "$name")" ] || fail "$name: no row in $page"
done
for process in "${!processes[@]}"; do
  kill -0 "${processes[$process]}" 2>/dev/null || fail "the server of scenario $process has ended: $(tail -3 "$work/$process/server.log")"
done
[ "$failed" = 0 ] || { echo "$failed failed" >&2; exit 1; }
