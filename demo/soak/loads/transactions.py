"""Short-lived transactional producers, each with an id of its own. They commit, abort, or vanish with an open transaction."""

import random
import time
from collections.abc import Callable

from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition
from loads.common import Period, store, take
from servers import PATIENCE, Servers, require

TOPIC, PARTITIONS = "shop.payments", 3


def run(servers: Servers, period: Period) -> str:
    servers.create_topic(TOPIC, PARTITIONS, {"retention.ms": 180_000})
    consumer = servers.consumer("shop.auditors", enable_auto_commit=False, isolation_level="read_committed")
    consumer.assign([TopicPartition(TOPIC, partition, 0) for partition in range(PARTITIONS)])
    unread: dict[str, float] = {}
    producers = committed = 0
    for number in period.rounds(2):
        producers += 1
        vanishes = number % 20 == 19
        timeout_ms = (30 if vanishes else PATIENCE) * 1000
        producer = servers.producer(transactional_id=f"shop.till-{number}", transaction_timeout_ms=timeout_ms, message_timeout_ms=timeout_ms)
        insist(producer.init_transactions)
        for transaction in range(1 if vanishes else 4):
            keys = [f"{number} {transaction} {record}" for record in range(5)]
            producer.begin_transaction()
            store(producer, TOPIC, ((key, random.randbytes(200)) for key in keys))
            if not vanishes and end(producer, commits=random.random() < 0.75):
                unread |= dict.fromkeys(keys, time.monotonic())
                committed += 1
        audit(consumer, unread)
    while unread:
        audit(consumer, unread)
    consumer.close()
    return f"{TOPIC}: {producers} producers committed {committed} transactions, and exactly their records were read"


def insist(call: Callable[[float], None]) -> None:
    """Repeats a call of the producer while librdkafka says that it may be repeated."""
    deadline = time.monotonic() + PATIENCE
    while True:
        try:
            return call(10)
        except KafkaException as error:
            if not error.args[0].retriable() or time.monotonic() > deadline:
                raise


def end(producer: Producer, commits: bool) -> bool:
    """Returns whether the transaction is committed."""
    try:
        if commits:
            insist(producer.commit_transaction)
            return True
    except KafkaException as error:
        if not error.args[0].txn_requires_abort():
            raise
    insist(producer.abort_transaction)
    return False


def audit(consumer: Consumer, unread: dict[str, float]) -> None:
    for message in take(consumer, 0.1):
        key = message.key().decode()
        require(unread.pop(key, None), f"The record '{key}' of {TOPIC} was read twice, or without a commit.")
    for key, committed_at in unread.items():
        require(time.monotonic() < committed_at + PATIENCE, f"The committed record '{key}' of {TOPIC} does not arrive.")
