"""An idempotent producer, a transactional one and a consumer group that work until they are stopped. Each audits its own work."""
import collections
import threading
import time

from confluent_kafka import Consumer, KafkaError, KafkaException, Producer, TopicPartition
from machines import PASSWORD

PARTITIONS = 6
PATIENCE = 180


def read(settings, topic):
    """Returns the committed records of each partition, as numbers by offset."""
    consumer = Consumer({**settings, "group.id": "audit", "enable.partition.eof": True, "isolation.level": "read_committed"})
    consumer.assign([TopicPartition(topic, partition, 0) for partition in range(PARTITIONS)])
    found, ended, deadline = [{} for _ in range(PARTITIONS)], set(), time.monotonic() + PATIENCE
    while len(ended) < PARTITIONS:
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


class Client(threading.Thread):
    def __init__(self, servers):
        super().__init__(daemon=True)
        self.settings = {
            "bootstrap.servers": servers, "log_level": 0, "reconnect.backoff.max.ms": 500, "error_cb": lambda _: None,
            "security.protocol": "sasl_plaintext", "sasl.mechanism": "SCRAM-SHA-256", "sasl.username": "admin", "sasl.password": PASSWORD,
        }
        self.stopping = threading.Event()
        self.newest = [-1] * PARTITIONS
        self.sent = 0

    def finish(self):
        self.stopping.set()
        self.join(PATIENCE)
        assert not self.is_alive(), f"The client of {self.topic} has not ended."


class Idempotent(Client):
    topic = "idempotent"

    def run(self):
        self.offsets = {}
        producer = Producer({**self.settings, "enable.idempotence": True, "message.timeout.ms": 0})
        while not self.stopping.wait(0.005):
            producer.produce(self.topic, b"%d" % self.sent, partition=self.sent % PARTITIONS, on_delivery=self.delivered)
            self.sent += 1
            producer.poll(0)
        producer.flush(PATIENCE)

    def delivered(self, error, message):
        if not error:
            self.newest[message.partition()] = number = int(message.value())
            self.offsets[number] = message.offset()

    def audit(self):
        assert len(self.offsets) == self.sent, f"Only {len(self.offsets)} of {self.sent} records were acknowledged."
        found = {number: offset for records in read(self.settings, self.topic) for offset, number in records.items()}
        # librdkafka may not learn the offset of a batch that it has sent twice.
        wrong = [number for number, offset in self.offsets.items() if number not in found or offset not in (found[number], None)]
        assert not wrong, f"{len(wrong)} acknowledged records are missing or have moved, such as {wrong[0]}."
        return f"{self.sent} records"


class Transactional(Client):
    """Each transaction writes its number to all partitions. Every fourth is aborted."""
    topic = "transactional"

    def run(self):
        self.requested, self.committed = set(), set()
        while not self.stopping.is_set():
            try:
                self.transact(Producer({**self.settings, "transactional.id": "faults"}))
            except KafkaException:
                time.sleep(0.2)  # The next producer ends the open transaction.
        while True:
            try:
                return Producer({**self.settings, "transactional.id": "faults"}).init_transactions(30)
            except KafkaException:
                time.sleep(0.2)

    def transact(self, producer):
        producer.init_transactions(20)
        while not self.stopping.wait(0.05):
            number, self.sent = self.sent, self.sent + 1
            producer.begin_transaction()
            for partition in range(PARTITIONS):
                producer.produce(self.topic, b"%d" % number, partition=partition)
            if number % 4 == 3:
                producer.flush(20)
                producer.abort_transaction(20)
            else:
                self.requested.add(number)
                producer.commit_transaction(20)
                self.committed.add(number)
                self.newest = [number] * PARTITIONS

    def audit(self):
        # The markers of the last transaction may still be on their way.
        deadline = time.monotonic() + 60
        while True:
            found = collections.Counter(number for records in read(self.settings, self.topic) for number in records.values())
            assert set(found) <= self.requested, f"Aborted transactions are visible: {set(found) - self.requested}"
            torn = [number for number in self.committed | set(found) if found[number] != PARTITIONS]
            if not torn:
                return f"{len(self.committed)} committed transactions of {self.sent}"
            assert time.monotonic() < deadline, f"Committed transactions lack records: {torn}"


class Group(Client):
    """Reads the idempotent producer's topic as a member of a group, and commits after each poll."""
    topic = Idempotent.topic

    def run(self):
        self.seen, self.committed, self.commits, self.rewinds = set(), {}, 0, []
        consumer = Consumer({**self.settings, "group.id": "faults", "enable.auto.commit": False, "auto.offset.reset": "earliest"})
        consumer.subscribe([self.topic])
        while not self.stopping.is_set():
            messages = [message for message in consumer.consume(1000, 0.2) if not message.error()]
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
