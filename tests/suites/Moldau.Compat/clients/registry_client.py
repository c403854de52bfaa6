"""The serializers of confluent-kafka at work for a test: registry_client.py URL USER PASSWORD TOPIC; prints one JSON value."""

import json
import sys

from confluent_kafka.schema_registry import SchemaRegistryClient
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.serialization import MessageField, SerializationContext

url, user, password, topic = sys.argv[1:]
schema = json.dumps({"title": "Order", "type": "object", "properties": {"number": {"type": "integer"}, "city": {"type": "string"}}})
registry = SchemaRegistryClient({"url": url, "basic.auth.user.info": f"{user}:{password}"})
context = SerializationContext(topic, MessageField.VALUE)
data = JSONSerializer(schema, registry)({"number": 42, "city": "Brno"}, context)
print(json.dumps({"id": registry.get_latest_version(f"{topic}-value").schema_id, "read": JSONDeserializer(schema)(data, context)}))
