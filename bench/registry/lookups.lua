-- Makes wrk look up random schemas. The arguments are a path with %d, and the highest number. The last line has the requests and their rate.
local template, highest

function init(args)
  template, highest = wrk.format("GET", args[1]), tonumber(args[2])
end

function request()
  return template:format(math.random(highest))
end

function done(summary)
  local errors = summary.errors
  local failed = errors.connect + errors.read + errors.write + errors.status
  if failed > 0 or summary.requests == 0 then
    io.stderr:write(("%d of %d look-ups failed.\n"):format(failed, summary.requests))
    os.exit(1)
  end
  print(summary.requests, summary.requests / summary.duration * 1e6)
end
