# Starts PostgreSQL and an S3 server for a measurement, and ends them with the script. Sourced, from the root of the repository.
. demo/servers.sh

stop_all() {
  stop_servers
  eng/s3-server.sh stop "$folder/s3" || true
  eng/postgres.sh remove "$folder/postgres" || true
  rm -rf "$folder"
}
trap stop_all EXIT

DATABASE_URL=$(eng/postgres.sh start "$folder/postgres" "$(free_port)" shared_preload_libraries=pg_stat_statements)
export DATABASE_URL STREAMHOUSE_BUCKET=bench
# In two steps, so that a failure ends the script. Otherwise the servers would turn to Amazon S3.
s3=$(eng/s3-server.sh start "$folder/s3" "$(free_port)")
export $s3
