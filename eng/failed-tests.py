#!/usr/bin/python3
"""Prints the name and the message of each failure in xUnit's XML reports."""
import sys
from xml.etree import ElementTree

for report in sys.argv[1:]:
    for test in ElementTree.parse(report).iterfind(".//failure/.."):
        print("FAILED", test.get("name"))
        print("  " + test.findtext("failure/message", "")[:1000])
