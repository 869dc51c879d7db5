#!/usr/bin/python3
"""Prints the name, the message and the place of each failure in xUnit's XML reports."""
import sys
from xml.etree import ElementTree

for report in sys.argv[1:]:
    for test in ElementTree.parse(report).iterfind(".//failure/.."):
        print("FAILED", test.get("name"))
        # librdkafka reports each broken connection. These lines would crowd out the cause.
        lines = [line for line in test.findtext("failure/message", "").splitlines() if "|FAIL|rdkafka" not in line]
        print("  " + "\n".join(lines)[:1500])
        frames = dict.fromkeys(line.strip() for line in test.findtext("failure/stack-trace", "").splitlines() if ".cs:" in line)
        for frame in list(frames)[:3]:
            print("  " + frame)
