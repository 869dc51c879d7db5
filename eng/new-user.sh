# shellcheck shell=bash
# Functions for the scripts that follow a guide as a new user would. Sourced.

# The SDK's commands are short. Compiling their code a second time would take longer than it saves.
tune_dotnet() {
  export DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1 DOTNET_CLI_UI_LANGUAGE=en MSBUILDDISABLENODEREUSE=1
  export DOTNET_TC_CallCountThreshold=0x2710 DOTNET_TieredPGO=0 DOTNET_gcServer=0 DOTNET_gcConcurrent=0
}

# The guides need no workloads, no certificate for development and no audit of other makers' packages.
skip_extras_of_dotnet() {
  export MSBuildEnableWorkloadResolver=false DOTNET_SKIP_WORKLOAD_INTEGRITY_CHECK=true DOTNET_CLI_WORKLOAD_UPDATE_NOTIFY_DISABLE=true
  export DOTNET_GENERATE_ASPNET_CERTIFICATE=false NuGetAudit=false NUGET_XMLDOC_MODE=skip DOTNET_GCgen0size=0x4000000
}

# become_new_user FOLDER: gives dotnet a new home there, with the user's package sources and nothing else. It ends in an empty folder.
become_new_user() {
  usual_cache=${NUGET_PACKAGES:-$HOME/.nuget/packages}
  mkdir -p "$1/home/.nuget" "$1/empty"
  [ ! -d "$HOME/.nuget/NuGet" ] || ln -s "$HOME/.nuget/NuGet" "$1/home/.nuget/NuGet"
  export DOTNET_CLI_HOME=$1/home NUGET_PACKAGES=$1/cache XDG_CONFIG_HOME=$1/config DOTNET_ADD_GLOBAL_TOOLS_TO_PATH=false
  unset "${!STREAMHOUSE_@}" DATABASE_URL
  cd "$1/empty" || return
}

# borrow_packages_of_others FOLDER: lets the new user read this machine's cache, except for our own packages, which may be stale.
borrow_packages_of_others() {
  mkdir "$1/others"
  find "$usual_cache" -mindepth 1 -maxdepth 1 ! -name 'streamhouse*' ! -name streamctl -exec ln -s -t "$1/others" {} +
  export NUGET_FALLBACK_PACKAGES=$1/others RunAnalyzers=false
}

# block HEADING [NUMBER [PAGE]]: prints a fenced block from a section of the page.
block() {
  awk -v heading="## $1" -v wanted="${2:-1}" '
    /^```/ { inside = !inside; count += inside && here; next }
    !inside && /^## / { here = $0 == heading }
    inside && here && count == wanted { print; found = 1 }
    END { if (!found) print "echo \"The page has no such block: " heading "\" >&2; false" }' "${root:?}/docs/use/${3:-install.md}"
}
