#!/usr/bin/python3
"""Prints the name, the message and the place of each failure in xUnit's XML reports."""
import sys
from xml.etree import ElementTree

for report in sys.argv[1:]:
    for test in ElementTree.parse(report).iterfind(".//failure/.."):
        print("FAILED", test.get("name"))
        # librdkafka reports each broken connection. These lines would crowd out the cause.
        lines = [line for line in test.findtext("failure/message", "").splitlines() if "|FAIL|rdkafka" not in line]
        message = "\n".join(lines)
        # A script's output has its cause at the end.
        print("  " + (message if len(message) <= 1500 else f"{message[:500]}\n  [...]\n{message[-1000:]}"))
        frames = dict.fromkeys(line.strip() for line in test.findtext("failure/stack-trace", "").splitlines() if ".cs:" in line)
        for frame in list(frames)[:3]:
            print("  " + frame)
