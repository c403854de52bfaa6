using System.Buffers;
using Moldau.Connect.Avro;
using Moldau.Connect.Data;
using Moldau.Schemas.Avro;
using static Moldau.Connect.Tests.ConfigDefTests;

namespace Moldau.Connect.Tests;

/// <summary>Covers the types of Avro that Connect's data model lacks, and which the generated trials therefore never have.</summary>
public sealed class AvroMappingTests
{
    private const string Parcel = """
        {"type":"record","name":"Parcel","namespace":"post","fields":[
          {"name":"state","type":{"type":"enum","name":"State","symbols":["NEW","SENT"]},"default":"NEW"},
          {"name":"code","type":{"type":"fixed","name":"Code","size":2}},
          {"name":"weight","type":["null","int","string",{"type":"record","name":"Range","fields":[{"name":"max","type":"long"}]}]}]}
        """;

    [Theory]
    [InlineData("null", "Struct{state=SENT,code=QUI=}")]
    [InlineData("\"heavy\"", "Struct{state=SENT,code=QUI=,weight=Struct{string=heavy}}")]
    [InlineData("{\"max\":5}", "Struct{state=SENT,code=QUI=,weight=Struct{post.Range=Struct{max=5}}}")]
    public void Enums_fixed_bytes_and_unions_come_back_as_the_same_bytes(string weight, string expected)
    {
        AvroOptions options = new(AvroOptions.Config.Parse(Settings("enhanced.avro.schema.support=true")));
        AvroSchema avro = AvroSchema.Parse(Parcel);
        (ArrayBufferWriter<byte> given, ArrayBufferWriter<byte> again) = (new(), new());
        AvroRecord parcel = new((AvroRecordSchema)avro)
        {
            [0] = "SENT",
            [1] = "AB"u8.ToArray(),
            [2] = AvroJson.Read(((AvroRecordSchema)avro).Fields[2].Schema, weight),
        };
        AvroEncoder.Encode(avro, parcel, given);

        Schema schema = new AvroSchemaReader(options).Translate(avro);
        object? value = new AvroValues(options).ToConnect(schema, avro, new AvroDecoder(avro).Decode(given.WrittenSpan));
        AvroSchema written = AvroSchemaWriter.Translate(schema, options).Schema;
        AvroEncoder.Encode(written, new AvroValues(options).ToAvro(schema, written, value), again);

        Assert.Equal(expected, value!.ToString());
        Assert.Equal(given.WrittenSpan, again.WrittenSpan);
    }

    [Fact]
    public void A_type_that_contains_itself_is_refused()
    {
        AvroSchema list = AvroSchema.Parse("""{"type":"record","name":"Node","fields":[{"name":"next","type":["null","Node"]}]}""");

        Assert.Throws<DataException>(() => new AvroSchemaReader(new(AvroOptions.Config.Parse(Settings()))).Translate(list));
    }

    [Fact]
    public void A_name_that_Avro_forbids_is_refused_or_scrubbed()
    {
        Schema schema = Schema.Struct(("1st price€", Schema.Int32));

        Assert.Throws<DataException>(() => AvroSchemaWriter.Translate(schema, new(AvroOptions.Config.Parse(Settings()))));
        AvroSchema scrubbed = AvroSchemaWriter
            .Translate(schema, new(AvroOptions.Config.Parse(Settings("scrub.invalid.names=true"))))
            .Schema;
        Assert.Equal("x1st_price_E2_82_AC", ((AvroRecordSchema)scrubbed).Fields[0].Name);
    }
}
