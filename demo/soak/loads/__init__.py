"""The clients of the soak. Each load audits its own records, raises Fault at the first wrong one, and returns a line about its work."""
