# Measures the web console: how soon its first page is usable, how many bytes that takes, and what an open tab costs the server. The targets are
# 1 s, 1 MB and 2 % of a core. A round takes about a minute. Sourced by bench.sh.

prepare_console() {
  command -v chromium >/dev/null && command -v node >/dev/null || { echo "This part needs chromium and node: run eng/test-tools.sh." >&2; exit 1; }
  # The browser tests' package contains Playwright's module for Node.
  dotnet restore tests/StreamHouse.IntegrationTests --verbosity quiet
  playwright=$(dotnet nuget locals global-packages --list | cut -d' ' -f2)/microsoft.playwright
  playwright+=/$(sed -nE 's/.*"Microsoft.Playwright" Version="\[(.*)\]".*/\1/p' Directory.Packages.props)/.playwright/package
}

round_console() {
  local name
  start_server "$work/console-$1"
  for name in topic-{1..10}; do "$programs/streamctl" topic create "$name" --partitions 3 >/dev/null; done
  seq 1000 | "$programs/streamctl" produce topic-1 >/dev/null
  node bench/console/measure.cjs "$playwright" "$(endpoint http "$work/console-$1")" "$server_pid" "${CONSOLE_SECONDS:-20}" >"$work/console.txt"
  note_lines console_ <"$work/console.txt"
  stop_server
}

table_console() {
  echo "| the overview in a browser with an empty cache | |"
  echo "| --- | --- |"
  echo "| until it shows its figures, first visit since the server's start, ms | $(summary console_first) |"
  echo "| the server's processor time for that visit, ms | $(summary console_firstWork) |"
  echo "| until it shows its figures, later visits, ms | $(summary console_later) |"
  echo "| over the wire, kB | $(summary console_kilobytes) |"
  echo "| the server without a tab, % of a core | $(summary console_closed %.2f) |"
  echo "| an open tab adds, % of a core | $(summary console_added %.2f) |"
  echo "| left out above: .NET's compiler in the first minute, % of a core | $(summary console_compiler %.2f) |"
}
