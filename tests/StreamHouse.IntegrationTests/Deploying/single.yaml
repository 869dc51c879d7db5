# The values of a test come after this file, and can replace its mode.
mode: single
