"""Avro schemas of orders, and records that fit them."""
import json
import random
import struct

OPTIONAL = ["coupon", "note", "channel", "agent", "store", "region", "carrier", "locale", "device"]


def schema(namespace: str, version: int) -> str:
    """Each version after the first has another optional field, so it is backward compatible, and all have about 500 bytes."""
    item = {"type": "record", "name": "Item", "fields": [{"name": "sku", "type": "string"}, {"name": "count", "type": "int"},
                                                         {"name": "price", "type": "double"}]}
    fields: list[object] = [{"name": "id", "type": "long"}, {"name": "email", "type": "string"},
                            {"name": "at", "type": {"type": "long", "logicalType": "timestamp-millis"}},
                            {"name": "state", "type": {"type": "enum", "name": "State", "symbols": ["NEW", "PAID", "SENT"]}},
                            {"name": "items", "type": {"type": "array", "items": item}}]
    if version > 1:
        fields.append({"name": OPTIONAL[version - 2], "type": ["null", "string"], "default": None})
    return json.dumps({"type": "record", "name": "Order", "namespace": namespace, "fields": fields}, separators=(",", ":"))


def number(value: int) -> bytes:
    rest, encoded = value * 2, bytearray()
    while rest > 127:
        encoded.append(rest & 127 | 128)
        rest >>= 7
    return bytes(encoded) + bytes([rest])


def text(value: str) -> bytes:
    return number(len(value)) + value.encode()


def record(schema_id: int, size: int, chance: random.Random) -> bytes:
    """Returns a framed order of version 2. Its mean size is about the given one."""
    count = int((size - 53) / 20 + chance.uniform(-1, 2))
    items = b"".join(text(f"SKU-{chance.randrange(10**6):06}") + number(chance.randint(1, 9)) + struct.pack("<d", chance.randrange(10**4) / 100)
                     for _ in range(count))
    coupon = number(1) + text(f"SPRING-{chance.randrange(10**4):04}") if chance.random() < 0.5 else number(0)
    return (struct.pack(">bi", 0, schema_id) + number(chance.randrange(10**9)) + text(f"customer-{chance.randrange(10**6)}@example.com")
            + number(1_800_000_000_000 + chance.randrange(10**9)) + number(chance.randrange(3)) + number(count) + items + number(0) + coupon)
