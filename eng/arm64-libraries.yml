# For eng/try-arm64.sh. .NET needs OpenSSL, and Debian has no cross package of it.
channels:
  - conda-forge
dependencies:
  - openssl=3
