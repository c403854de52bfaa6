using System.Buffers;
using System.Text;
using Moldau.Connect.Avro;
using Moldau.Connect.Converters;
using Moldau.Connect.Data;
using Moldau.Connect.Sinks;
using Moldau.Schemas.Avro;

namespace Moldau.Connect.Tests;

/// <summary>Checks that by default a null stays null, although its field has a default. A required field still takes its default.</summary>
public sealed class NullTests
{
    private static readonly ConnectPlugins Plugins = new();
    private static readonly Dictionary<string, string> Plain = new() { ["schemas.enable"] = "false" };
    private static readonly Schema Row = Schema.Struct(
        ("seen", Schema.Int64.Optional() with { DefaultValue = 5L }),
        ("count", Schema.Int32 with { DefaultValue = 7 }),
        ("at", Schema.Int64)
    );

    private static Struct Value => new(Row, [null, null, 1L]);

    [Theory]
    [InlineData("Cast$Value", "spec=seen:string")]
    [InlineData("Flatten$Value", "")]
    [InlineData("HeaderFrom$Value", "fields=at headers=at operation=move")]
    [InlineData("InsertField$Value", "topic.field=topic")]
    [InlineData("MaskField$Value", "fields=at")]
    [InlineData("ReplaceField$Value", "exclude=at")]
    [InlineData("SetSchemaMetadata$Value", "schema.name=row")]
    [InlineData("TimestampConverter$Value", "field=at target.type=Timestamp")]
    public void In_transformations(string name, string keys)
    {
        Dictionary<string, string> config = keys.Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .Select(static entry => entry.Split('='))
            .ToDictionary(static pair => pair[0], static pair => pair[1]);

        var result = (Struct)
            Plugins.CreateTransformation(name, config)(new SinkRecord(new("t", 0), 0) { ValueSchema = Row, Value = Value })!.Value!;

        Assert.Equal([null, 7], result.Values[..2].ToArray());
    }

    [Theory]
    [InlineData("JsonConverter")]
    [InlineData("SimpleHeaderConverter")]
    public async Task In_converters_that_write_text(string name)
    {
        ArrayBufferWriter<byte> bytes = new();
        using Converter converter = Plugins.CreateConverter(name, Plain, ConverterRoles.Header);

        await converter.FromConnectDataAsync("t", Row, Value, bytes, TestContext.Current.CancellationToken);

        Assert.Equal("""{"seen":null,"count":7,"at":1}""", Encoding.UTF8.GetString(bytes.WrittenSpan));
    }

    [Fact]
    public async Task In_JSON_that_is_read()
    {
        ArrayBufferWriter<byte> bytes = new();
        using Converter converter = Plugins.CreateConverter("JsonConverter", new Dictionary<string, string>(), ConverterRoles.Value);
        await converter.FromConnectDataAsync("t", Row, Value, bytes, TestContext.Current.CancellationToken);

        SchemaAndValue read = await converter.ToConnectDataAsync("t", bytes.WrittenSpan.ToArray(), TestContext.Current.CancellationToken);

        Assert.Equal([null, 7, 1L], ((Struct)read.Value!).Values.ToArray());
    }

    [Fact]
    public void In_Avro()
    {
        AvroOptions options = new(AvroOptions.Config.Parse(new Dictionary<string, string>()));
        AvroSchema avro = AvroSchemaWriter.Translate(Row, options).Schema;
        AvroValues values = new(options);

        Assert.Equal([null, 7, 1L], ((Struct)values.ToConnect(Row, avro, values.ToAvro(Row, avro, Value))!).Values.ToArray());
    }
}
