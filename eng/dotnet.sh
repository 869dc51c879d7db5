#!/usr/bin/env bash
# Runs dotnet with the settings that make a build fastest on few cores.
#   eng/dotnet.sh ARGUMENT...
set -euo pipefail
command -v dotnet >/dev/null || { echo "dotnet is missing. Install the .NET 11 SDK." >&2; exit 1; }

# The compiler's server collector spins on few cores, and so do idle pool threads.
export DOTNET_gcServer=0 DOTNET_gcConcurrent=0 DOTNET_GCgen0size=0x10000000 DOTNET_ThreadPool_UnfairSemaphoreSpinLimit=0
# A build is too short to gain from a profile of the compiler, or from optimizing its lukewarm methods.
export DOTNET_TieredPGO=0 DOTNET_TC_CallCountThreshold=0x1000 DOTNET_EnableWriteXorExecute=0
export DOTNET_NOLOGO=1 MSBUILDTERMINALLOGGER=off
# The callers hold their lock in descriptor 9. The compiler's background processes must not inherit it.
exec dotnet "$@" 9>&-
