using System.Text;
using CsCheck;
using Moldau.Schemas.Avro;
using Moldau.Schemas.Protobuf;
using Moldau.Schemas.Tests.Avro;
using Moldau.Schemas.Tests.Protobuf.Protos;

namespace Moldau.Schemas.Tests;

/// <summary>Schemas and data come from strangers: whatever is wrong with them ends in one of two exceptions.</summary>
public sealed class DamagedInputTests
{
    private const string Json = """
        {"$schema":"https://json-schema.org/draft/2020-12/schema","$id":"http://a.example/b","type":["object","null"],"required":["a"],
        "properties":{"a":{"$ref":"#/$defs/x"},"b":{"anyOf":[{"enum":[1,"2"]},{"const":null}]},"c":{"type":"array","prefixItems":[true],"items":false}},
        "$defs":{"x":{"type":"number","multipleOf":0.5,"maximum":1e3}},"patternProperties":{"^a+$":{"minLength":1}},"dependentRequired":{"a":["b"]}}
        """;

    private const string Proto = """
        syntax = "proto3"; package a.b; import "google/protobuf/any.proto"; option (x).y = { k: [1, "\x41"], m { n: -1e5 } };
        message M { reserved 2 to 4, 9; map<string, N> m = 1; oneof o { int32 i = 5 [json_name = "I"]; } message N { repeated M r = 1; } enum E { A = 0; } }
        service S { rpc Go (stream M) returns (M.N) { option deprecated = true; } } extend M { string s = 100; }
        """;

    [Theory]
    [InlineData(SchemaType.Avro)]
    [InlineData(SchemaType.Json)]
    [InlineData(SchemaType.Protobuf)]
    public void Damaged_schemas_are_refused_or_read(SchemaType type) =>
        Gen.Int[0, int.MaxValue]
            .Sample(
                seed =>
                {
                    string text = type switch
                    {
                        SchemaType.Avro => new SchemaGenerator(seed).Record().ToJsonString(),
                        SchemaType.Json => Json,
                        _ => Proto,
                    };
                    try
                    {
                        ParsedSchema schema = ParsedSchema.Parse(type, Damage(text, new Random(seed)), isNew: seed % 2 == 0);
                        schema.Normalize();
                        schema.FindDifferences(ParsedSchema.Parse(type, text));
                        ParsedSchema.Parse(type, text).FindDifferences(schema);
                    }
                    catch (SchemaException)
                    {
                        // Expected.
                    }
                },
                iter: 500
            );

    [Fact]
    public void Damaged_data_is_refused_or_read() =>
        Gen.Int[0, int.MaxValue]
            .Sample(
                static seed =>
                {
                    Random random = new(seed);
                    byte[] data = new byte[random.Next(40)];
                    random.NextBytes(data);
                    try
                    {
                        if (seed % 2 == 0)
                            new AvroDecoder(AvroSchema.Parse(new SchemaGenerator(seed).Record().ToJsonString())).DecodeToJson(data);
                        else
                            new ProtoDecoder((ParsedProtoSchema)ParsedSchema.Parse(SchemaType.Protobuf, Proto)).DecodeToJson(data, "a.b.M");
                    }
                    catch (SchemaDataException)
                    {
                        // Expected.
                    }
                },
                iter: 500
            );

    [Fact]
    public void Damaged_descriptors_are_refused_or_read()
    {
        ReferencedSchema address = new("address.proto", AddressReflection.Descriptor.SerializedData.ToBase64());
        Gen.Int[0, int.MaxValue]
            .Sample(
                seed =>
                {
                    Random random = new(seed);
                    byte[] descriptor = OrderReflection.Descriptor.SerializedData.ToByteArray();
                    for (int i = random.Next(1, 4); i > 0; i--)
                        descriptor[random.Next(descriptor.Length)] = (byte)random.Next(256);
                    try
                    {
                        ParsedSchema
                            .Parse(SchemaType.Protobuf, Convert.ToBase64String(descriptor), [address], isNew: seed % 2 == 0)
                            .Normalize();
                    }
                    catch (SchemaException)
                    {
                        // Expected.
                    }
                },
                iter: 500
            );
    }

    // Removes, repeats or replaces a few parts.
    private static string Damage(string text, Random random)
    {
        const string Parts = "{}[]()<>\",:;=\\/0-ae1.\0ü";
        StringBuilder damaged = new(text);
        for (int i = random.Next(1, 4); i > 0; i--)
        {
            int place = random.Next(damaged.Length);
            switch (random.Next(3))
            {
                case 0:
                    damaged.Remove(place, Math.Min(random.Next(1, 10), damaged.Length - place));
                    break;
                case 1:
                    damaged.Insert(place, damaged.ToString(place, Math.Min(random.Next(1, 30), damaged.Length - place)));
                    break;
                default:
                    damaged[place] = Parts[random.Next(Parts.Length)];
                    break;
            }
        }

        return damaged.ToString();
    }
}
