using CsCheck;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Google.Protobuf.WellKnownTypes;
using Moldau.Schemas.Protobuf;
using Moldau.Schemas.Tests.Protobuf.Protos;

namespace Moldau.Schemas.Tests.Protobuf;

/// <summary>Google's library for .NET reads the encoded bytes as the message that it makes of the same JSON.</summary>
public sealed class ProtoEncoderTests
{
    private static readonly ParsedProtoSchema Known = (ParsedProtoSchema)
        ParsedSchema.Parse(
            SchemaType.Protobuf,
            """
            syntax = "proto2";
            import "google/protobuf/any.proto";
            import "google/protobuf/duration.proto";
            import "google/protobuf/field_mask.proto";
            import "google/protobuf/struct.proto";
            import "google/protobuf/timestamp.proto";
            import "google/protobuf/wrappers.proto";
            message M {
              required int32 id = 1;
              optional uint32 count = 2;
              optional bytes data = 3;
              repeated string tags = 4;
              optional google.protobuf.Timestamp at = 5;
              oneof pay { bool cash = 6; string card = 7; }
            }
            """
        );

    private static readonly MessageDescriptor[] KnownTypes =
    [
        Any.Descriptor,
        Duration.Descriptor,
        FieldMask.Descriptor,
        Struct.Descriptor,
        Timestamp.Descriptor,
        UInt64Value.Descriptor,
        FloatValue.Descriptor,
    ];

    [Fact]
    public void Messages_are_encoded_from_the_JSON_that_Google_writes() =>
        Gen.Int[0, int.MaxValue]
            .Sample(
                static seed =>
                {
                    Order order = ProtoDecoderTests.Order(new Random(seed));
                    byte[] data = ProtoEncoder.EncodeJson(ProtoDecoderTests.Schema, "shop.Order", JsonFormatter.Default.Format(order));
                    Assert.Equal(order, Order.Parser.ParseFrom(data));
                },
                iter: 300
            );

    [Theory]
    [InlineData("Duration", "\"-1.5s\"")]
    [InlineData("Timestamp", "\"2026-01-31T12:00:00.25+01:00\"")]
    [InlineData("FieldMask", "\"placedAt,address.city\"")]
    [InlineData("Struct", """{"a":[1.5,"b",true,null,{}]}""")]
    [InlineData("UInt64Value", "\"18446744073709551615\"")]
    [InlineData("FloatValue", "3.4028235e38")]
    [InlineData("Any", """{"@type":"type.googleapis.com/google.protobuf.Duration","value":"2s"}""")]
    public void Well_known_types_have_forms_of_their_own(string name, string json)
    {
        MessageDescriptor type = KnownTypes.Single(each => each.Name == name);
        var google = new JsonParser(JsonParser.Settings.Default.WithTypeRegistry(TypeRegistry.FromMessages(KnownTypes)));
        Assert.Equal(google.Parse(json, type), type.Parser.ParseFrom(ProtoEncoder.EncodeJson(Known, type.FullName, json)));
    }

    [Theory]
    [InlineData("{", "the text is no JSON")]
    [InlineData("[]", "$: expected an object")]
    [InlineData("{}", "the field 'id' is required")]
    [InlineData("""{"id":1,"other":1}""", "$.other: M has no such field")]
    [InlineData("""{"id":1,"id":2}""", "$.id: the field is given twice")]
    [InlineData("""{"id":1.5}""", "$.id: expected a value of the type int32")]
    [InlineData("""{"id":1,"count":-1}""", "$.count: expected a value of the type uint32")]
    [InlineData("""{"id":1,"data":"*"}""", "$.data: expected Base64")]
    [InlineData("""{"id":1,"tags":["a",2]}""", "$.tags[1]: expected a string")]
    [InlineData("""{"id":1,"at":"noon"}""", "$.at: expected a time")]
    [InlineData("""{"id":1,"at":"04.03.2026"}""", "$.at: \"04.03.2026\" can mean 2026-03-04")]
    [InlineData("""{"id":1,"at":"0001-01-01T00:00:00+01:00"}""", "$.at: expected a time")]
    [InlineData("""{"id":1,"cash":true,"card":""}""", "only one field of 'pay'")]
    public void What_is_no_such_message_is_refused_with_its_place(string json, string reason) =>
        Assert.Contains(reason, Assert.Throws<SchemaDataException>(() => ProtoEncoder.EncodeJson(Known, "M", json)).Message);
}
