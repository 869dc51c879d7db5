#!/usr/bin/env bash
# Follows docs/use/install.md in an empty folder, with the commands of that page.
#   eng/try-install.sh [DIR]       uses the packages in DIR, or packs the Release build that exists. Other makers' packages come from this
#                                  machine's cache
#   eng/try-install.sh --long      builds the packages and archives in a clone of HEAD, starts with an empty cache, and also tries Aspire
#                                  and the first program of the client's page
#   eng/try-install.sh --from DIR  like --long, with the files that ./pack.sh has written to DIR
set -euo pipefail
root=$(cd "$(dirname "$0")/.." && pwd)
# shellcheck source=eng/harness.sh
. "$root/eng/harness.sh"
# shellcheck source=eng/new-user.sh
. "$root/eng/new-user.sh"

fail() { echo "try-install.sh: $*" >&2; exit 1; }
step() { echo "$SECONDS s: $1"; }
mode='' given=''
case $#:${1:-} in
  0: | 1:[!-]*) given=${1:-} ;;
  1:--long | 2:--from) mode=$1 given=${2:-} ;;
  *) echo "usage: eng/try-install.sh [FOLDER | --long | --from FOLDER]" >&2; exit 2 ;;
esac

server=
finish() { end_processes TERM "$server"; chmod -R u+w "$work"; }
make_work finish
export PACKAGES="$work/our packages"
tune_dotnet
[ -n "$mode" ] || skip_extras_of_dotnet
version=$(sed -n 's:.*<Version>\(.*\)</Version>.*:\1:p' "$root/Directory.Build.props")

make_files() {
  if [ -n "$given" ]; then
    ln -s "$(cd "$given" && pwd)" "$PACKAGES"
  elif [ "$mode" = --long ]; then
    git clone --quiet "file://$root" "$work/src/clone"
    (cd "$work/src/clone" && dotnet pack --output "$PACKAGES" --verbosity quiet && ./pack.sh --no-build --output "$PACKAGES" archives)
  else
    "$root/pack.sh" --no-build --output "$PACKAGES" packages
  fi
}

check_packages() {
  local expected package files system
  expected=$(for project in "$root"/src/*/*.csproj; do
    grep -q -e '<IsPackable>false' -e '<CarriedBy>' "$project" || basename "$project" .csproj
  done | sed "s/^StreamHouse.Server$/streamhouse/; s/^StreamHouse.Cli$/streamctl/; s/$/.$version.nupkg/" | sort)
  diff <(echo "$expected") <(cd "$PACKAGES" && printf '%s\n' *.nupkg | sort) || fail "The packages are not those of the projects in src."

  for package in "$PACKAGES"/*.nupkg; do
    files=$(unzip -Z1 "$package")
    { grep -qx README.md <<<"$files" && grep -qx LICENSE <<<"$files"; } || fail "$package has no readme or no licence."
    [[ $(unzip -p "$package" '*.nuspec') != *'>Package Description<'* ]] || fail "$package has no description."
    for needed in $(unzip -p "$package" '*.nuspec' | sed -n 's/.*<dependency id="\(StreamHouse[^"]*\)".*/\1/p'); do
      [ -f "$PACKAGES/$needed.$version.nupkg" ] || fail "$package needs $needed, which is not packed."
    done
    if grep -q '^tools/' <<<"$files"; then
      for system in {linux,linux-musl,osx,win}-{x64,arm64}; do
        grep -q "/runtimes/$system/native/.*e_sqlite3" <<<"$files" || fail "$package has no SQLite for $system."
      done
    fi
  done
}

check_archives() {
  local system format archive file suffix
  while read -r system format; do
    mkdir "$work/unpacked"
    archive=$PACKAGES/streamhouse-$version-$system
    if [[ $system = win-* ]]; then unzip -q "$archive.zip" -d "$work/unpacked"; else tar -xzf "$archive.tar.gz" -C "$work/unpacked"; fi
    if [[ $system = win-* ]]; then suffix=.exe; else suffix=; fi
    for file in "$work"/unpacked/*/{"streamhouse$suffix","streamctl$suffix",*e_sqlite3*}; do
      [[ $(file --brief "$file") =~ $format ]] || fail "$file is not for $system: $(file --brief "$file")"
      [[ $system = win-* || $file = *e_sqlite3* ]] || [ -x "$file" ] || fail "$file is not executable."
    done
    [ -f "$work/unpacked/streamhouse-$version-$system/LICENSE" ] || fail "The archive for $system has no licence."
    rm -r "$work/unpacked"
  done <<'END'
linux-x64 ELF.*x86-64
linux-arm64 ELF.*aarch64
osx-x64 Mach-O.*x86_64
osx-arm64 Mach-O.*arm64
win-x64 PE32\+.*x86-64
win-arm64 PE32\+.*(Aarch64|ARM64)
END
}

# first_stream FOLDER [COMMAND]: runs the programs that are installed there, and then the command. They must leave that folder alone.
first_stream() {
  local before http page
  [[ $(command -v streamhouse) = "$1"/* && $(command -v streamctl) = "$1"/* ]] || fail "The programs in PATH are not those in $1."
  chmod -R a-w "$1"
  # Permissions do not stop root, so the times are compared too.
  before=$(find "$1" -printf '%p %T@\n')
  STREAMHOUSE_KAFKA_PORT=0 STREAMHOUSE_GRPC_PORT=0 STREAMHOUSE_HTTP_PORT=0 bash -c "exec $(block 'The first stream')" >"$work/server.log" 2>&1 &
  server=$!
  await 120 "$server" test -s data/endpoints.json || fail "The server did not start: $(cat "$work/server.log")"

  STREAMHOUSE_ADDR=$(jq -r .grpc data/endpoints.json) bash -e <(block 'The first stream' 2) | tee "$work/stream.txt"
  { grep -q hello "$work/stream.txt" && grep -q world "$work/stream.txt"; } || fail "The records did not come back."
  http=$(jq -r .http data/endpoints.json)
  page=$(curl -fsS -H "Accept: text/html" "$http/" | grep -o '_console/[^"]*\.js' | sed -n 1p)
  curl -fsS -o /dev/null "$http/$page" || fail "The console's script is missing."
  [[ $(curl -fsSL "$http/guides/use/install") = *"The first stream"* ]] || fail "The guides are missing."
  grep -q "$1/.*libe_sqlite3.so" "/proc/$server/maps" || fail "The server does not use its own SQLite."
  "${2:-true}"

  kill "$server"
  wait "$server" || fail "The server did not stop cleanly: $(cat "$work/server.log")"
  server=
  [ "$before" = "$(find "$1" -printf '%p %T@\n')" ] || fail "The programs wrote to $1."
  rm -r data
}

# The program of the client's page. Its topic exists already, as after the README. It reads without an end.
first_program() (
  grpc=$(jq -r .grpc data/endpoints.json)
  eval "$(block 'First steps' 1 dotnet-client.md)" >"$work/program.log" 2>&1
  block 'First steps' 2 dotnet-client.md | sed "s|http://127.0.0.1:50051|$grpc|" >Program.cs
  dotnet build --no-restore --verbosity quiet >>"$work/program.log" || fail "The client's program does not compile: $(cat "$work/program.log")"
  exec 3< <(exec timeout 120 bin/Debug/net11.0/hello-streams)
  read -r line <&3 || true
  kill $! || true
  [[ $line = *'@0 '?* ]] || fail "The client's program printed '$line'."
)

first_test() {
  bash -e <(block 'The first test') >"$work/test.log" 2>&1 || fail "The first test failed: $(cat "$work/test.log")"
  grep -E 'Passed!.*Passed: +1,' "$work/test.log" || fail "No test ran: $(cat "$work/test.log")"
}

# An AppHost gets the server from the package alone.
first_app_host() {
  mkdir AppHost
  cat >AppHost/AppHost.csproj <<END
<Project Sdk="$(grep -o 'Aspire.AppHost.Sdk/[0-9.]*' "$root/samples/Aspire/AppHost/AppHost.csproj")">
  <PropertyGroup><OutputType>Exe</OutputType><TargetFramework>net11.0</TargetFramework><ImplicitUsings>enable</ImplicitUsings></PropertyGroup>
  <ItemGroup><PackageReference Include="StreamHouse.Aspire.Hosting" Version="$version" /></ItemGroup>
</Project>
END
  # The server must not take this file for its own.
  echo '{ "Logging": { "LogLevel": { "Default": "Warning" } } }' >AppHost/appsettings.json
  cat >AppHost/AppHost.cs <<'END'
var builder = DistributedApplication.CreateBuilder(new DistributedApplicationOptions { DisableDashboard = true });
builder.AddStreamHouse("events").AddTopic("orders", partitions: 3);
await using var app = builder.Build();
using var patience = new CancellationTokenSource(TimeSpan.FromMinutes(3));
await app.StartAsync(patience.Token);
await app.ResourceNotifications.WaitForResourceHealthyAsync("orders", patience.Token);
await app.StopAsync();
END
  # Aspire looks for a container engine, and must not find the one of this machine.
  ASPIRE_VERSION_CHECK_DISABLED=true DOCKER_HOST=unix://$work/no-engine CONTAINER_HOST=unix://$work/no-engine dotnet run --project AppHost
  [ -z "$(ls -A AppHost/obj/.aspire/streamhouse)" ] || fail "The AppHost left its data behind."
}

step "Make the packages"
make_files
check_packages
become_new_user "$work"
if [ -n "$mode" ]; then export NUGET_HTTP_CACHE_PATH=$work/http-cache; else borrow_packages_of_others "$work"; fi

step "Install the tools, and run the first stream"
PATH=$work/home/.dotnet/tools:$PATH
bash -e <(block 'The tools'; block 'The libraries')
first_stream "$work/home/.dotnet/tools" ${mode:+first_program}

step "Run the first test"
first_test

if [ -n "$mode" ]; then
  step "Start an AppHost"
  first_app_host

  step "Check the archives, and run the first stream without .NET"
  check_archives
  [ "$(uname -m)" = x86_64 ] && system=linux-x64 || system=linux-arm64
  eval "$(block 'An archive' | sed "s/linux-x64/$system/")"
  DOTNET_ROOT=$work/no-dotnet first_stream "$PWD/streamhouse"
fi
step "Everything works as the page says."
