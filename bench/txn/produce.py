"""Writes groups of records to partition 0 with librdkafka, and waits for each group.

    produce.py ADDRESS TOPIC plain|transactions GROUPS RECORDS BYTES ABORT_EVERY

With "transactions", each group is a transaction. ABORT_EVERY is 0 to commit all of them.
"""
import sys

from confluent_kafka import Producer

address, topic, mode = sys.argv[1:4]
groups, records, size, abort_every = map(int, sys.argv[4:])
is_transactional = mode == "transactions"


def check(error, _):
    if error:
        sys.exit(f"A record was not delivered: {error}")


# The long linger keeps a group in one batch. Flushing ends it.
producer = Producer({
    "bootstrap.servers": address, "enable.idempotence": True, "linger.ms": 1000, "on_delivery": check,
    **({"transactional.id": topic} if is_transactional else {}),
})
producer.list_topics(topic, 30)
if is_transactional:
    producer.init_transactions(30)
value = b"x" * size
for group in range(1, groups + 1):
    if is_transactional:
        producer.begin_transaction()
    for _ in range(records):
        producer.produce(topic, value, partition=0)
    if producer.flush(30):
        sys.exit("The records were not acknowledged in time.")
    if is_transactional:
        (producer.abort_transaction if abort_every and group % abort_every == 0 else producer.commit_transaction)(30)
