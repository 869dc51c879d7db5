"""Drives librdkafka. drivers.py describes the arguments and the lines. RACK names the reader's zone, and VERSION the library that must be loaded."""
import itertools
import os
import sys
import threading
import time
import traceback

from clients import PARTITIONS, PATIENCE, settings_of
from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition, libversion

settings, name = settings_of(sys.argv[1].split(","), os.environ["PASSWORD"]), sys.argv[2]
stopping = threading.Event()


def say(*words):
    os.write(1, (" ".join(map(str, words)).replace("\n", " ") + "\n").encode())


def delivered(error, message):
    say("idempotent", "failed" if error else "done", int(message.value()), error or (-1 if message.offset() is None else message.offset()))


def write():
    producer, numbers = Producer({**settings, "enable.idempotence": True, "message.timeout.ms": 0}), itertools.count()
    while not stopping.wait(0.1):
        say("idempotent began", number := next(numbers))
        producer.produce(f"{name}-idempotent", b"%d" % number, partition=number % PARTITIONS, on_delivery=delivered)
        producer.poll(0)
    producer.flush(PATIENCE)
    say("idempotent ended 0")


def connect():
    """A new producer ends the open transaction of its predecessor."""
    while True:
        try:
            producer = Producer({**settings, "transactional.id": name, "transaction.timeout.ms": 900_000})
            producer.init_transactions(20)
            return producer
        except KafkaException:
            time.sleep(0.2)


def transact():
    producer, numbers = connect(), itertools.count()
    while not stopping.wait(1):
        say("transactional began", number := next(numbers))
        try:
            producer.begin_transaction()
            for partition in range(PARTITIONS):
                producer.produce(f"{name}-transactional", b"%d" % number, partition=partition)
            if number % 4 == 3:
                producer.flush(60)
                producer.abort_transaction(60)
            else:
                producer.commit_transaction(60)
            say("transactional done", number, -1)
        except KafkaException as error:
            say("transactional failed", number, error)
            producer = connect()
    say("transactional ended 0")


def read():
    """An offset out of range stops its partition, and the audit then finds unread records."""
    consumer = Consumer({
        **settings, "group.id": name, "enable.auto.commit": False, "auto.offset.reset": "error", "client.rack": os.environ.get("RACK", ""),
    })
    consumer.assign([TopicPartition(f"{name}-{kind}", p, 0) for kind in ("idempotent", "transactional") for p in range(PARTITIONS)])
    while True:
        for message in consumer.consume(1000, 0.5):
            if message.error():
                print(message.topic(), message.partition(), message.error(), file=sys.stderr)
            else:
                say(message.topic().rpartition("-")[2], "read", int(message.value()), message.partition(), message.offset())


assert libversion()[0].startswith(os.environ.get("VERSION", "")), libversion()
threading.excepthook = lambda failure: (traceback.print_exception(failure.exc_value), os._exit(1))
for work in (write, transact, read):
    threading.Thread(target=work).start()
sys.stdin.readline()
stopping.set()
