"""Reads with librdkafka's share consumer, and prints each value with its delivery count.

Arguments: the library, bootstrap address, topic, and for each record accept, release, reject or hold.
"""
import sys
from ctypes import CDLL, Structure, byref, c_char_p, c_int, c_int16, c_size_t, c_void_p, create_string_buffer, string_at

TYPES = {"accept": 1, "release": 2, "reject": 3}


class Message(Structure):
    _fields_ = (("error", c_int), ("topic", c_void_p), ("partition", c_int), ("value", c_void_p), ("length", c_size_t))


lib = CDLL(sys.argv[1])
for function in ("conf_new", "topic_partition_list_new", "messages_get"):
    getattr(lib, "rd_kafka_" + function).restype = c_void_p
for function in ("consumer_new", "poll", "commit_sync", "consumer_close"):
    getattr(lib, "rd_kafka_share_" + function).restype = c_void_p
lib.rd_kafka_error_string.restype = c_char_p
lib.rd_kafka_message_delivery_count.restype = c_int16


def check(error):
    if error:
        sys.exit(lib.rd_kafka_error_string(c_void_p(error)).decode())


why = create_string_buffer(512)
conf = c_void_p(lib.rd_kafka_conf_new())
for name, value in {"bootstrap.servers": sys.argv[2], "group.id": "shared", "share.acknowledgement.mode": "explicit"}.items():
    assert lib.rd_kafka_conf_set(conf, name.encode(), value.encode(), why, len(why)) == 0, why.value
consumer = c_void_p(lib.rd_kafka_share_consumer_new(conf, why, len(why)))
topics = c_void_p(lib.rd_kafka_topic_partition_list_new(1))
lib.rd_kafka_topic_partition_list_add(topics, sys.argv[3].encode(), -1)
lib.rd_kafka_share_subscribe(consumer, topics)

actions = sys.argv[4:]
while actions:
    messages = c_void_p()
    check(lib.rd_kafka_share_poll(consumer, 100, byref(messages)))
    for index in range(lib.rd_kafka_messages_count(messages) if messages else 0):
        message = Message.from_address(lib.rd_kafka_messages_get(messages, c_size_t(index)))
        print(f"{string_at(message.value, message.length).decode()}#{lib.rd_kafka_message_delivery_count(byref(message))}", end=" ")
        action = actions.pop(0)
        assert action == "hold" or lib.rd_kafka_share_acknowledge_type(consumer, byref(message), TYPES[action]) == 0
    if messages:
        lib.rd_kafka_messages_destroy(messages)
results = c_void_p()
check(lib.rd_kafka_share_commit_sync(consumer, 60000, byref(results)))
if results:
    # The list refers to the partitions, and the consumer's end waits for those.
    lib.rd_kafka_topic_partition_list_destroy(results)
check(lib.rd_kafka_share_consumer_close(consumer))
lib.rd_kafka_share_destroy(consumer)
