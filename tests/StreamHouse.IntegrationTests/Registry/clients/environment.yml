# Confluent's Python client, and what its serializers import. Debian's build is too old for guids and for references in Avro.
channels:
  - conda-forge
dependencies:
  - python-confluent-kafka=2.14
  - attrs
  - authlib
  - cachetools
  - fastavro
  - googleapis-common-protos
  - httpx
  - jsonschema
  - orjson
  - protobuf
