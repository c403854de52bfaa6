// Serializes an order with Confluent's serializers: node serialize.mjs avro|json|protobuf prefix|header URL USER PASSWORD TOPIC.
// Prints the data and the header with the schema id, in Base64.
import { createRequire } from 'node:module'

const [format, idPlace, url, username, password, topic] = process.argv.slice(2)

// The main module needs the libraries of cloud providers.
const require = createRequire(import.meta.url)
const { SchemaRegistryClient } = require('@confluentinc/schemaregistry/dist/schemaregistry-client.js')
const { SerdeType, HeaderSchemaIdSerializer } = require('@confluentinc/schemaregistry/dist/serde/serde.js')
const serde = require(`@confluentinc/schemaregistry/dist/serde/${format}.js`)

const client = new SchemaRegistryClient({
  baseURLs: [url], basicAuthCredentials: { credentialsSource: 'USER_INFO', userInfo: `${username}:${password}` }
})
const config = { autoRegisterSchemas: true, schemaIdSerializer: idPlace === 'header' ? HeaderSchemaIdSerializer : undefined }
const order = { number: 42, city: 'Brno' }

const formats = {
  avro: () => [new serde.AvroSerializer(client, SerdeType.VALUE, config), order],
  json: () => [new serde.JsonSerializer(client, SerdeType.VALUE, config), order],
  // The order is a nested message of the second one, so that its position is not the default.
  protobuf () {
    const { create, createFileRegistry, createMutableRegistry, fromJson } = require('@bufbuild/protobuf')
    const { FileDescriptorProtoSchema } = require('@bufbuild/protobuf/wkt')
    const field = [
      { name: 'number', number: 1, label: 'LABEL_OPTIONAL', type: 'TYPE_INT32' },
      { name: 'city', number: 2, label: 'LABEL_OPTIONAL', type: 'TYPE_STRING' }
    ]
    const messageType = [{ name: 'Note' }, { name: 'Shop', nestedType: [{ name: 'Order', field }] }]
    const file = fromJson(FileDescriptorProtoSchema, { name: 'shop.proto', package: 'shop', syntax: 'proto3', messageType })
    const type = createFileRegistry(file, () => undefined).getMessage('shop.Shop.Order')
    return [new serde.ProtobufSerializer(client, SerdeType.VALUE, { ...config, registry: createMutableRegistry(type) }), create(type, order)]
  }
}

const [serializer, message] = formats[format]()
const headers = {}
const data = await serializer.serialize(topic, message, headers)
console.log(JSON.stringify({ data: data.toString('base64'), header: headers.__value_schema_id?.toString('base64') ?? null }))
