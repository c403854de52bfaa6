// Serializers at work for a test: node registry.mjs confluent|kafkajs URL USER PASSWORD TOPIC; prints one JSON value.
import { createRequire } from 'node:module'

const [client, url, username, password, topic] = process.argv.slice(2)
const schema = { type: 'record', name: 'Order', fields: [{ name: 'number', type: 'long' }, { name: 'city', type: 'string' }] }
const order = { number: 42, city: 'Brno' }

const clients = {
  // Its main module needs the libraries of cloud providers.
  async confluent () {
    const require = createRequire(import.meta.url)
    const { SchemaRegistryClient } = require('@confluentinc/schemaregistry/dist/schemaregistry-client.js')
    const { AvroSerializer, AvroDeserializer } = require('@confluentinc/schemaregistry/dist/serde/avro.js')
    const { SerdeType } = require('@confluentinc/schemaregistry/dist/serde/serde.js')
    const connect = () => new SchemaRegistryClient({
      baseURLs: [url], basicAuthCredentials: { credentialsSource: 'USER_INFO', userInfo: `${username}:${password}` }
    })
    const writer = connect()
    const id = await writer.register(`${topic}-value`, { schemaType: 'AVRO', schema: JSON.stringify(schema) })
    const data = await new AvroSerializer(writer, SerdeType.VALUE, { useLatestVersion: true }).serialize(topic, order)
    return { id, read: await new AvroDeserializer(connect(), SerdeType.VALUE, {}).deserialize(topic, data) }
  },
  async kafkajs () {
    const { SchemaRegistry, SchemaType } = (await import('@kafkajs/confluent-schema-registry')).default
    const connect = () => new SchemaRegistry({ host: url, auth: { username, password } })
    const writer = connect()
    const { id } = await writer.register({ type: SchemaType.AVRO, schema: JSON.stringify(schema) }, { subject: `${topic}-value` })
    return { id, read: await connect().decode(await writer.encode(id, order)) }
  }
}

console.log(JSON.stringify(await clients[client]()))
