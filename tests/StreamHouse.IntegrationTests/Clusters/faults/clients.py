"""The clients that audit a cluster: a reader of whole topics, and a consumer group."""
import threading
import time

from confluent_kafka import Consumer, KafkaError, KafkaException, TopicPartition

PARTITIONS = 6
PATIENCE = 180


def settings_of(hosts, password):
    return {
        "bootstrap.servers": ",".join(f"{host}:9092" for host in hosts), "log_level": 0, "reconnect.backoff.max.ms": 500, "error_cb": lambda _: None,
        "security.protocol": "sasl_plaintext", "sasl.mechanism": "SCRAM-SHA-256", "sasl.username": "admin", "sasl.password": password,
    }


def read(settings, topic, partitions=PARTITIONS):
    """Returns the committed records of each partition, as numbers by offset."""
    consumer = Consumer({
        **settings, "group.id": "audit", "enable.auto.commit": False, "enable.partition.eof": True, "isolation.level": "read_committed",
        "fetch.wait.max.ms": 50,
    })
    consumer.assign([TopicPartition(topic, partition, 0) for partition in range(partitions)])
    found, ended, deadline = [{} for _ in range(partitions)], set(), time.monotonic() + PATIENCE
    while len(ended) < partitions:
        assert time.monotonic() < deadline, f"The topic {topic} could not be read."
        if (message := consumer.poll(1)) is None:
            continue
        if not message.error():
            found[message.partition()][message.offset()] = int(message.value())
        elif message.error().code() == KafkaError._PARTITION_EOF:
            ended.add(message.partition())
    consumer.close()
    for partition, records in enumerate(found):
        assert list(records.values()) == sorted(set(records.values())), f"{topic}-{partition} has duplicates, or records out of order."
    return found


class Group(threading.Thread):
    """Reads a topic as a member of a group, and commits after each poll."""

    def __init__(self, settings, topic):
        super().__init__(daemon=True)
        self.settings, self.topic, self.stopping = settings, topic, threading.Event()

    def finish(self):
        self.stopping.set()
        self.join(PATIENCE)
        assert not self.is_alive(), f"The client of {self.topic} has not ended."

    def run(self):
        self.seen, self.committed, self.commits, self.rewinds = set(), {}, 0, []
        consumer = Consumer({**self.settings, "group.id": "faults", "enable.auto.commit": False, "auto.offset.reset": "earliest"})
        consumer.subscribe([self.topic])
        while not self.stopping.is_set():
            messages = [message for message in consumer.consume(1000, 0.5) if not message.error()]
            self.seen.update(int(message.value()) for message in messages)
            self.rewinds += [(m.partition(), m.offset()) for m in messages if m.offset() < self.committed.get(m.partition(), 0)]
            try:
                done = consumer.commit(asynchronous=False) if messages else []
            except KafkaException:
                continue  # The next commit has these offsets too.
            self.committed.update({one.partition: one.offset for one in done if not one.error and one.offset >= 0})
            self.commits += bool(done)
        consumer.close()

    def audit(self):
        assert not self.rewinds, f"The group has read below its commits, such as partition and offset {self.rewinds[0]}."
        consumer = Consumer({**self.settings, "group.id": "faults"})
        stored = consumer.committed([TopicPartition(self.topic, partition) for partition in range(PARTITIONS)], PATIENCE)
        consumer.close()
        assert all(one.offset >= self.committed[one.partition] for one in stored), f"The group has committed {self.committed}, but finds {stored}."
        return f"{self.commits} offset commits"
