"""tail.py HTTP TOPIC PROFILE: opens the live tail in Chromium, produces records, and prints the median and p95 of their delay in ms."""
import itertools, json, subprocess, sys, time, urllib.request

http, topic, profile = sys.argv[1:]
WARM_UP, MEASURED, INTERVAL = 150, 400, 0.02

# Chromium reads commands from descriptor 3 and answers on 4. A zero byte ends each message.
browser = subprocess.Popen(
    ["sh", "-c", 'exec chromium --headless --no-sandbox --disable-gpu --remote-debugging-pipe --user-data-dir="$0" 3<&0 4>&1 >/dev/null 2>&1',
     profile], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
ids = itertools.count(1)


def call(method, session=None, **params):
    command = {"id": next(ids), "method": method, "params": params, **({"sessionId": session} if session else {})}
    browser.stdin.write(json.dumps(command).encode() + b"\0")
    browser.stdin.flush()
    while True:
        answer = json.loads(b"".join(iter(lambda: browser.stdout.read(1) or sys.exit("Chromium has ended."), b"\0")))
        if answer.get("id") == command["id"]:
            return answer.get("result", {})


def evaluate(expression):
    return call("Runtime.evaluate", tab, expression=expression, returnByValue=True).get("result", {}).get("value")


def wait_for(expression):
    deadline = time.time() + 60
    while not evaluate(expression):
        if time.time() > deadline:
            sys.exit(f"The page did not reach: {expression}")
        time.sleep(0.1)


try:
    target = call("Target.createTarget", url=f"{http}/topics/{topic}/records?order=live")["targetId"]
    tab = call("Target.attachToTarget", targetId=target, flatten=True)["sessionId"]
    wait_for("document.body?.innerText.includes('Following')")
    evaluate(f"""
      window.delays = new Map();
      new MutationObserver(changes => requestAnimationFrame(() => {{
        for (const node of changes.flatMap(change => [...change.addedNodes])) {{
          const [, n, sent] = /"n":([0-9]+),"sent":([0-9]+)/.exec(node.textContent) ?? [];
          if (sent >= {int(time.time() * 1000)} && n >= {WARM_UP} && !delays.has(n)) delays.set(n, Date.now() - sent);
        }}
      }})).observe(document.body, {{ childList: true, subtree: true }})""")
    began = time.time()
    for n in range(WARM_UP + MEASURED):
        time.sleep(max(0, began + n * INTERVAL - time.time()))
        value = f'{{"n":{n},"sent":{int(time.time() * 1000)}}}'.encode()
        urllib.request.urlopen(urllib.request.Request(
            f"{http}/v1/topics/{topic}/records?partition={n % 4}", value, {"Content-Type": "application/octet-stream"})).read()
    wait_for(f"delays.has('{WARM_UP + MEASURED - 1}')")

    # A record that the page has skipped counts as infinitely late.
    delays = sorted(evaluate("[...delays.values()]") + [float("inf")] * MEASURED)[:MEASURED]
    print(delays[MEASURED // 2], delays[MEASURED * 95 // 100])
finally:
    browser.terminate()
    browser.wait()
