"""Copies a topic in upper case with librdkafka's transactions, until it is killed. Arguments: bootstrap address.

    copy  {"op": "copy", "source", "target"}  ->  no answer, unless it fails for good
"""
import os
import sys
import time
from concurrent import futures

from confluent_kafka import Consumer, KafkaError, KafkaException, Producer, TopicPartition, libversion

from lines import serve

COMMON = {
    "bootstrap.servers": sys.argv[1], "reconnect.backoff.ms": 20, "reconnect.backoff.max.ms": 200, "topic.metadata.refresh.interval.ms": 2000,
}
if libversion()[1] >= 0x020A0000:
    # When all brokers are down, librdkafka discards them, but keeps the group's coordinator in a cache. send_offsets_to_transaction then hangs.
    COMMON["metadata.recovery.strategy"] = "none"


def until_answered(call, *arguments):
    while True:
        try:
            return call(*arguments)
        except KafkaException as e:
            if not e.args[0].retriable():
                raise
            print(f"repeating {call.__name__}: {e}", file=sys.stderr)


def copy_until_abort(producer, source, target):
    """Returns whether the producer is still usable."""
    consumer = Consumer({
        **COMMON, "group.id": target, "group.instance.id": "only", "enable.auto.commit": False, "auto.offset.reset": "earliest",
        "isolation.level": "read_committed", "session.timeout.ms": 10000, "heartbeat.interval.ms": 500, "fetch.error.backoff.ms": 50,
    })
    messages = []
    sender = futures.ThreadPoolExecutor(1)

    def send_offsets(offsets):
        # librdkafka ignores the time-out, and hangs if the group's coordinator has ever left the metadata. See docs/use/transactions.md.
        sender.submit(producer.send_offsets_to_transaction, offsets, consumer.consumer_group_metadata(), 10).result(15)

    def forget(*_):
        # The next owner of the partitions reads these records again.
        messages.clear()

    consumer.subscribe([source], on_revoke=forget, on_lost=forget)
    while True:
        messages.clear()
        message = consumer.poll(0.1)
        while message is not None:
            if not message.error():
                messages.append(message)
            elif message.error().code() == KafkaError._FATAL:
                # After a session time-out, librdkafka can repeat a request with its old member id, and so fences itself.
                print(f"replacing the consumer: {message.error()}", file=sys.stderr)
                consumer.close()
                return True
            message = consumer.poll(0) if len(messages) < 500 else None
        if not messages:
            continue
        ends = {m.partition(): m.offset() + 1 for m in messages}
        try:
            producer.begin_transaction()
            for m in messages:
                producer.produce(target, m.value().upper(), m.key())
            until_answered(send_offsets, [TopicPartition(source, partition, end) for partition, end in ends.items()])
            time.sleep(0.05)  # Most kills should meet an open transaction.
            until_answered(producer.commit_transaction, 10)
        except KafkaException as e:
            print(f"aborting: {e}", file=sys.stderr)
            until_answered(producer.abort_transaction, 10)  # Raises after a fatal error.
            consumer.close()
            return True
        except futures.TimeoutError:
            print("replacing the producer: send_offsets_to_transaction hangs", file=sys.stderr)
            consumer.close()
            return False


def copy(command):
    try:
        while True:
            producer = Producer({**COMMON, "transactional.id": command["target"], "transaction.timeout.ms": 60000, "retry.backoff.ms": 20})
            until_answered(producer.init_transactions, 10)
            while copy_until_abort(producer, command["source"], command["target"]):
                pass
    except Exception as e:  # The test notices the end, and reports this.
        print(f"giving up: {e}", file=sys.stderr, flush=True)
        os._exit(1)


serve({"copy": copy})
