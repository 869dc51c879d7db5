#!/usr/bin/env bash
# Installs missing tools that the tests need besides the .NET SDK: real servers and clients, and linters, from Debian, npm and conda-forge.
# Without root it only prints what to install.
set -euo pipefail

# A file of each package → the package
declare -A needed=(
  [/usr/bin/strace]=strace
  [/usr/bin/socat]=socat
  [/sbin/ip]=iproute2
  [/usr/lib/$(uname -m)-linux-gnu/faketime/libfaketime.so.1]=libfaketime
  [/usr/bin/promtool]=prometheus
  [/usr/bin/pg_lsclusters]=postgresql
  [/usr/sbin/pgbouncer]=pgbouncer
  [/usr/sbin/mariadbd]=mariadb-server-core
  [/usr/sbin/nft]=nftables
  [/usr/bin/shellcheck]=shellcheck
  [/usr/bin/ceph-mon]=ceph-mon
  [/usr/bin/ceph-osd]=ceph-osd
  [/usr/bin/ceph]=ceph-common
  [/usr/bin/radosgw]=radosgw
  [/usr/lib/python3/dist-packages/grpc/__init__.py]=python3-grpcio
  [/usr/lib/python3/dist-packages/google/protobuf/__init__.py]=python3-protobuf
  [/usr/bin/protoc]=protobuf-compiler
  [/usr/sbin/haproxy]=haproxy
  [/usr/sbin/nginx]=nginx-light
  [/usr/lib/nginx/modules/ngx_stream_module.so]=libnginx-mod-stream
  [/usr/bin/chromium]=chromium
  [/usr/bin/chromium-headless-shell]=chromium-headless-shell
  [/usr/share/fonts/opentype/inter]=fonts-inter
  [/usr/bin/curl]=curl
  [/usr/bin/openssl]=openssl
  [/usr/bin/docker-compose]=docker-compose
  [/usr/bin/systemd-analyze]=systemd
  [/usr/bin/jq]=jq
  [/usr/bin/zip]=zip
  [/usr/bin/unzip]=unzip
  [/usr/bin/file]=file
  [/usr/bin/sqlite3]=sqlite3
  [/usr/bin/qemu-aarch64]=qemu-user
  [/usr/aarch64-linux-gnu/lib/libstdc++.so.6]=libstdc++6-arm64-cross
  [/usr/bin/zsh]=zsh
  [/usr/bin/fish]=fish
  [/usr/bin/kcat]=kcat
  [/usr/bin/tshark]=tshark
  [/usr/bin/gnuplot]=gnuplot-nox
  [/usr/lib/python3/dist-packages/confluent_kafka/__init__.py]=python3-confluent-kafka
  [/usr/lib/python3/dist-packages/kafka/__init__.py]=python3-kafka
  [/usr/lib/python3/dist-packages/lz4/__init__.py]=python3-lz4
  [/usr/lib/python3/dist-packages/snappy/__init__.py]=python3-snappy
  [/usr/lib/python3/dist-packages/zstandard/__init__.py]=python3-zstandard
)

# Debian's Node.js is too old.
node -e 'process.exit(parseInt(process.versions.node) < 26 ? 1 : 0)' 2>/dev/null ||
  { echo "The tests need Node.js 26 or later, with npm. Install it from nodejs.org or conda-forge, then run again." >&2; exit 1; }

missing=()
for proof in "${!needed[@]}"; do
  [ -e "$proof" ] || missing+=("${needed[$proof]}")
done

install_other_packages() {
  local list tests=tests/StreamHouse.IntegrationTests
  cd "$(dirname "$0")/.."
  eng/lint/install.sh
  for list in "$tests"/*/*/package-lock.json; do eng/packages.sh "$list"; done
  # Without micromamba, the tests of its packages say what is missing.
  ! command -v micromamba || eng/packages.sh $tests/Registry/clients/environment.yml
  ! command -v micromamba || eng/packages.sh $tests/Deploying/tools/environment.yml
}
[ ${#missing[@]} -gt 0 ] || { install_other_packages; exit; }

if [ "$(id -u)" != 0 ] || ! command -v apt-get >/dev/null; then
  echo "The tests need these Debian packages: ${missing[*]}" >&2
  echo "Install them, then run again:  sudo apt-get install --no-install-recommends ${missing[*]}" >&2
  exit 1
fi
echo "Installing for the tests: ${missing[*]}"
export DEBIAN_FRONTEND=noninteractive
# Keep apt from starting the packaged services: the tests start their own, on free ports.
policy=/usr/sbin/policy-rc.d
[ -e "$policy" ] || { printf '#!/bin/sh\nexit 101\n' >"$policy"; chmod +x "$policy"; trap 'rm -f "$policy"' EXIT; }
apt-get update -qq
apt-get install -y -qq --no-install-recommends "${missing[@]}" >/dev/null
install_other_packages
