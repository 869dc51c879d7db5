"""Subscribes with librdkafka's share consumer, and prints the first error. Arguments: the library, bootstrap address, topic."""
import os
import sys
import time
from ctypes import CDLL, byref, c_char_p, c_void_p, create_string_buffer

lib = CDLL(sys.argv[1])
for function in ("conf_new", "share_consumer_new", "topic_partition_list_new", "share_poll"):
    getattr(lib, "rd_kafka_" + function).restype = c_void_p
lib.rd_kafka_error_string.restype = c_char_p

why = create_string_buffer(512)
conf = c_void_p(lib.rd_kafka_conf_new())
lib.rd_kafka_conf_set(conf, b"bootstrap.servers", sys.argv[2].encode(), why, len(why))
lib.rd_kafka_conf_set(conf, b"group.id", b"shared", why, len(why))
consumer = c_void_p(lib.rd_kafka_share_consumer_new(conf, why, len(why)))
topics = c_void_p(lib.rd_kafka_topic_partition_list_new(1))
lib.rd_kafka_topic_partition_list_add(topics, sys.argv[3].encode(), -1)
lib.rd_kafka_share_subscribe(consumer, topics)

end, error = time.monotonic() + 15, None
while not error and time.monotonic() < end:
    error = lib.rd_kafka_share_poll(consumer, 100, byref(c_void_p()))
print(lib.rd_kafka_error_string(c_void_p(error)).decode() if error else "no error", flush=True)
os._exit(0)
