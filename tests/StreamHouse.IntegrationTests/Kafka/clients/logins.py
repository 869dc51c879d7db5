"""Logs in by each mechanism, writes a record and reads it. Arguments: confluent or kafka-python, and the plan of LoginTests as JSON."""
import json
import sys
import time

PLAN = json.loads(sys.argv[2])


def confluent(mechanism):
    from confluent_kafka import Consumer, Producer, TopicPartition
    settings = {"bootstrap.servers": PLAN["bootstrap"], "ssl.ca.location": PLAN["authority"], "security.protocol": "SASL_SSL"}
    if mechanism == "certificate":
        settings |= {"security.protocol": "SSL", "ssl.certificate.location": PLAN["certificate"], "ssl.key.location": PLAN["key"]}
    elif mechanism == "OAUTHBEARER":
        settings |= {"sasl.mechanisms": mechanism, "oauth_cb": lambda _: (PLAN["token"], time.time() + 3000)}
    else:
        settings |= {"sasl.mechanisms": mechanism, "sasl.username": "alice", "sasl.password": "alice-secret"}
    sent = []
    producer = Producer(settings)
    producer.produce("t", mechanism, on_delivery=lambda error, message: sent.append(error or message.offset()))
    producer.flush(60)
    consumer = Consumer(settings | {"group.id": "g", "enable.auto.commit": False, "fetch.wait.max.ms": 10})
    consumer.assign([TopicPartition("t", 0, sent[0])])
    value = consumer.poll(60).value()
    consumer.close()
    return value


def kafka_python(mechanism):
    from kafka import KafkaConsumer, KafkaProducer, TopicPartition

    class Tokens:
        def token(self):
            return PLAN["token"]

    settings = {"bootstrap_servers": PLAN["bootstrap"], "ssl_cafile": PLAN["authority"], "security_protocol": "SASL_SSL"}
    if mechanism == "certificate":
        settings |= {"security_protocol": "SSL", "ssl_certfile": PLAN["certificate"], "ssl_keyfile": PLAN["key"]}
    else:
        settings |= {
            "sasl_mechanism": mechanism, "sasl_plain_username": "alice", "sasl_plain_password": "alice-secret", "sasl_oauth_token_provider": Tokens()}
    offset = KafkaProducer(acks="all", **settings).send("t", mechanism.encode()).get(60).offset
    consumer = KafkaConsumer(consumer_timeout_ms=60000, **settings)
    consumer.assign([TopicPartition("t", 0)])
    consumer.seek(TopicPartition("t", 0), offset)
    return next(consumer).value


for name in PLAN["mechanisms"]:
    print((confluent if sys.argv[1] == "confluent" else kafka_python)(name).decode())
