"""The Kafka clients of the demo's active-active topics. Each command takes the addresses of east, west and south.

keys.py together EAST WEST SOUTH   writes each key in each region, and waits until all have the expected values
keys.py apart EAST WEST SOUTH      writes the keys again during a network cut, and checks that each region has only its own changes
keys.py converge EAST WEST SOUTH   waits until all regions have the merged values
keys.py show EAST WEST SOUTH       checks them once more, and prints a key of each topic
"""
import json
import sys
import time
from collections.abc import Callable

from confluent_kafka import Consumer, KafkaError, Producer, TopicPartition

REGIONS, TOPICS, PARTITIONS, KEYS, PATIENCE = ["east", "west", "south"], ["profiles", "stock", "carts"], range(3), range(100), 90

# The value of a topic's key. None is a tombstone.
State = dict[tuple[str, int], str | None]


def compact(value: object) -> str:
    return json.dumps(value, separators=(",", ":"))


def state_of(profile: Callable[[int], str | None], stock: Callable[[int], int], cart: object) -> State:
    return {place: value for key in KEYS for place, value in
            [(("profiles", key), profile(key)), (("stock", key), str(stock(key))), (("carts", key), compact(cart))]}


def last_profile(key: int) -> str | None:
    return None if key % 10 == 9 else "south 2"


# The regions write in this order, so south has the last word. East removes the tea that west adds at the same time, and the add wins.
FIRST = [state_of(lambda _, name=name: f"{name} 1", lambda key: 100 + key, {"add": [item]})
         for name, item in zip(REGIONS, ["tea", "milk", "rice"], strict=True)]
TOGETHER = state_of(lambda _: "south 1", lambda key: 300 + 3 * key, ["milk", "rice", "tea"])
SECOND = [state_of(lambda _: None, lambda _: -5, {"remove": ["tea", "milk"]}),
          state_of(lambda _: "west 2", lambda _: -20, {"add": ["tea"]}),
          state_of(last_profile, lambda _: 1, {"add": ["salt"]})]
APART = [state_of(lambda _: None, lambda key: 295 + 3 * key, ["rice"]),
         state_of(lambda _: "west 2", lambda key: 280 + 3 * key, ["milk", "rice", "tea"]),
         state_of(last_profile, lambda key: 301 + 3 * key, ["milk", "rice", "salt", "tea"])]
MERGED = state_of(last_profile, lambda key: 276 + 3 * key, ["rice", "salt", "tea"])


def write(servers: list[str], changes: list[State]) -> None:
    for server, change in zip(servers, changes, strict=True):
        errors: list[KafkaError | None] = []
        producer = Producer({"bootstrap.servers": server, "enable.idempotence": True, "partitioner": "murmur2_random"})
        for topic in TOPICS:
            producer.list_topics(topic, PATIENCE)
        for (topic, key), value in change.items():
            producer.produce(topic, value, f"key-{key}", on_delivery=lambda error, _, errors=errors: errors.append(error))
        if producer.flush(PATIENCE) or any(errors):
            sys.exit(f"A region refuses writes: {next(filter(None, errors), 'no answer')}")


def read(server: str) -> State:
    consumer = Consumer({"bootstrap.servers": server, "group.id": "audit", "enable.auto.commit": False, "enable.partition.eof": True,
                         "fetch.wait.max.ms": 20})
    consumer.assign([TopicPartition(topic, partition, 0) for topic in TOPICS for partition in PARTITIONS])
    state: State = {}
    ended: set[tuple[str, int]] = set()
    while len(ended) < len(TOPICS) * len(PARTITIONS):
        message = consumer.poll(PATIENCE)
        if message is None or (message.error() and message.error().code() != KafkaError._PARTITION_EOF):
            sys.exit(f"The audit cannot read: {message and message.error()}")
        if message.error():
            ended.add((message.topic(), message.partition()))
        else:
            state[message.topic(), int(message.key().removeprefix(b"key-"))] = message.value() and message.value().decode()
    consumer.close()
    return state


def audit(servers: list[str], expected: list[State], meaning: str, patience: float = 0) -> list[State]:
    deadline = time.monotonic() + patience
    while (found := [read(server) for server in servers]) != expected:
        if time.monotonic() > deadline:
            sys.exit("\n".join(f"{region} has {len(wrong)} wrong keys, such as {min(wrong)}: {has.get(min(wrong))} instead of {due.get(min(wrong))}."
                               for region, has, due in zip(REGIONS, found, expected, strict=True)
                               if (wrong := {place for place, _ in has.items() ^ due.items()})))
        time.sleep(0.2)
    print(f"Audit of {len(expected[0])} keys: {meaning}.")
    return found


def show(states: list[State]) -> None:
    for region, state in zip(REGIONS, states, strict=True):
        print(f"  key-0 in {region:6}", *(f"{topic}: {state[topic, 0] or 'deleted':9}" for topic in TOPICS))


def main(command: str, *addresses: str) -> None:
    servers = list(addresses)
    if command == "together":
        write(servers, FIRST)
        show(audit(servers, [TOGETHER] * 3, "all regions have the expected values", PATIENCE))
    elif command == "apart":
        write(servers, SECOND)
        show(audit(servers, APART, "each region has only its own changes"))
    elif command == "converge":
        audit(servers, [MERGED] * 3, "all regions have the merged values", PATIENCE)
    else:
        show(audit(servers, [MERGED] * 3, "the links have nothing left, and the values have stayed"))


if __name__ == "__main__":
    main(*sys.argv[1:])
