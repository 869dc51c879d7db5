# Measures what logins and 10,000 ACLs cost. The target is less than 1 % of the produce throughput. Sourced by bench.sh.

prepare_rights() {
  local load
  together_start off
  together_start on --create-admin --set Security:AdminPassword=admin-secret
  export STREAMHOUSE_USER=admin STREAMHOUSE_PASSWORD=admin-secret
  echo alice-secret | "$programs/streamctl" user add alice >/dev/null
  # All ACLs belong to the user who produces. Half of them are prefixes.
  "$programs/streamctl" acl add alice write --topic=team-{1..5000}.orders >/dev/null
  "$programs/streamctl" acl add alice write --prefix --topic=b{1..4999} >/dev/null
  "$programs/streamctl" acl add alice all --prefix --topic ben >/dev/null
  export STREAMHOUSE_USER=alice STREAMHOUSE_PASSWORD=alice-secret
  together_kcat_options[on]=$(printf -- '-X %s ' security.protocol=sasl_plaintext sasl.{mechanisms=PLAIN,username=alice,password=alice-secret})
  for load in load_native load_kafka load_small; do together_pair "$load" warm-up; done
}

round_rights() { together_round load_native load_kafka load_small; }

load_small() { together_kcat "$1" $((together_records / 2)) -X batch.num.messages=10; }

table_rights() {
  heading "processor time of the server, s" "without logins" "with logins and 10,000 ACLs" "ratio of each pair"
  together_row load_native "$together_records records of the .NET client"
  together_row load_kafka "$together_records records of kcat"
  together_row load_small "$((together_records / 2)) records of kcat in batches of 10"
}
