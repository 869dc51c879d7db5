"""Drives Confluent's Python serializers. Commands and answers are lines of JSON: see ScriptedSerdes.cs."""

import base64
import json
import sys

from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaException, Producer, TopicPartition
from confluent_kafka.schema_registry import Schema, SchemaRegistryClient, SchemaRegistryError, header_schema_id_serializer
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import descriptor_pb2, json_format, message_factory

site = json.loads(sys.argv[1])
registry = SchemaRegistryClient({"url": site["url"], "basic.auth.user.info": f"{site['user']}:{site['password']}"})
kafka = {
    "bootstrap.servers": site["bootstrap"],
    "security.protocol": "sasl_plaintext",
    "sasl.mechanism": "PLAIN",
    "sasl.username": site["user"],
    "sasl.password": site["password"],
}
producer = Producer(kafka)
Order = message_factory.GetMessages(descriptor_pb2.FileDescriptorSet.FromString(base64.b64decode(site["descriptors"])).file)["shop.Order"]


def write(topic, mode, schema, value):
    settings = {
        "Register": {},
        "Latest": {"auto.register.schemas": False, "use.latest.version": True},
        "Header": {"schema.id.serializer": header_schema_id_serializer},
    }[mode]
    if schema["schemaType"] == "PROTOBUF":
        serializer, value = ProtobufSerializer(Order, registry, settings), json_format.ParseDict(value, Order())
    else:
        kind = AvroSerializer if schema["schemaType"] == "AVRO" else JSONSerializer
        serializer = kind(schema_registry_client=registry, schema_str=None if mode == "Latest" else Schema.from_dict(schema), conf=settings)
    headers, results = [], []
    payload = serializer(value, SerializationContext(topic, MessageField.VALUE, headers))
    producer.produce(topic, payload, headers=headers, on_delivery=lambda error, _: results.append(error))
    producer.flush()
    if results != [None]:
        raise KafkaException(results)
    return {}


def read(formats):
    protobuf = ProtobufDeserializer(Order, schema_registry_client=registry)
    readers = {
        "AVRO": AvroDeserializer(registry),
        "JSON": JSONDeserializer(None, schema_registry_client=registry),
        "PROTOBUF": lambda payload, context: json_format.MessageToDict(protobuf(payload, context)),
    }
    consumer = Consumer({**kafka, "group.id": "python", "enable.auto.commit": False})
    consumer.assign([TopicPartition(topic, 0, OFFSET_BEGINNING) for topic in formats])
    values = {}
    while len(values) < len(formats):
        record = consumer.poll()
        if record.error():
            raise KafkaException(record.error())
        context = SerializationContext(record.topic(), MessageField.VALUE, record.headers())
        values[record.topic()] = readers[formats[record.topic()]](record.value(), context)
    consumer.close()
    return values


def code_of(call):
    try:
        return call()
    except SchemaRegistryError as error:
        return error.error_code


def administer(subject):
    first, second, other = (Schema(f'"{name}"', "AVRO") for name in ("int", "long", "boolean"))
    registry.register_schema(subject, first)
    second_id = registry.register_schema(subject, second)
    facts = {
        "isListed": subject in registry.get_subjects(),
        "versions": registry.get_versions(subject),
        "latest": registry.get_latest_version(subject).schema.schema_str,
        "versionOfFirst": registry.lookup_schema(subject, first).version,
        "isOtherCompatible": registry.test_compatibility(subject, other),
        "refusal": code_of(lambda: registry.register_schema(subject, other)),
    }
    registry.set_compatibility(subject, "FULL")
    return facts | {
        "level": registry.get_compatibility(subject),
        "hasIdThisVersion": any(use.subject == subject and use.version == 2 for use in registry.get_schema_versions(second_id)),
        "types": sorted(registry.get_schema_types()),
        "contexts": registry.get_contexts(),
        "mode": registry.get_global_mode(),
        "isCustomerReferenced": len(registry.get_referenced_by("customer.avsc", 1)) > 0,
        "deletedVersion": registry.delete_version(subject, 1),
        "deletedVersions": registry.delete_subject(subject),
        "afterDeletion": code_of(lambda: registry.get_versions(subject)),
    }


for line in sys.stdin:
    command = json.loads(line)
    print(json.dumps({"write": write, "read": read, "administer": administer}[command.pop("call")](**command)), flush=True)
