# Every section but the mirrors, which need a link.
settings:
  auto.create.topics.enable: no
  num.partitions: 2
topics:
  - name: payments
    partitions: 3
    settings: &usual
      retention.ms: 3d
      max.message.bytes: 2MiB
  - name: no
    durability: object
    settings:
      <<: *usual
      retention.ms: 8.64e+07
      cleanup.policy: [compact, delete]
  - name: 010
schemas:
  - subject: payments-value
    compatibility: full
    type: avro
    schema: {type: record, name: Payment, fields: [{name: sum, type: Sum}, {name: tries, type: int, default: 1}]}
    references:
      - {name: Sum, subject: sum}
  - subject: sum
    type: avro
    schema: '{"type": "fixed", "name": "Sum", "size": 8}'
  - subject: notes
    type: protobuf
    schema: |
      syntax = "proto3";
      message Note { string text = 1; }
  - subject: "*"
    compatibility: backward-transitive
queues:
  - topic: payments
    group: café
    settings:
      streamhouse.retry.backoff.ms: 5s
quotas:
  - user: "*"
    producer_byte_rate: 10MB/s
    request_percentage: 750.5
rights:
  - user: shop
    allow: [read, write]
    topic: pay
    prefix: yes
  - user: "*"
    deny: alter-configs
    cluster: true
    host: 10.0.0.0/8
