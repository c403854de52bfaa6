using System.Buffers;
using Moldau.Schemas.Avro;
using Moldau.Schemas.Protobuf;

namespace Moldau.Schemas.Tests;

/// <summary>Ten times the input costs about ten times the time and memory, or ends at a limit that says so.</summary>
public sealed class GrowthTests
{
    private const int Usual = 2_000;
    private const string Nulls = """{"type":"array","items":"null"}""";

    // Each is valid, and compatible with itself.
    private static readonly Dictionary<string, (SchemaType Type, Func<int, string> Text)> Schemas = new()
    {
        ["messages in a long package"] = (SchemaType.Protobuf, static n =>
            $"package {Each(20, "package", ".")}; {Each(n, "message M# { M0 a = 1; }", "")}"
        ),
        ["keys of an option"] = (SchemaType.Protobuf, static n => $"option (a) = {{ {Each(3 * n, "k#: 1")} }};"),
        ["parts of an address in an option"] = (SchemaType.Protobuf, static n => $"option (a) = {{ [{Each(3 * n, "k#", "/")}] {{}} }};"),
        ["digits of an option"] = (SchemaType.Protobuf, static n => $"option (a) = 0x{new string('F', 50 * n)};"),
        ["reserved ranges"] = (SchemaType.Protobuf, static n => $"message M {{ reserved {Each(n, "1#0 to 1#5")}; }}"),
        ["fields of a message with many options"] = (SchemaType.Protobuf, static n =>
            $"message M {{ {Each(n, "option (o#) = 1; M f# = 10000#;", "")} }}"
        ),
        ["types in a union"] = (SchemaType.Avro, static n => $"[{Each(n, """{"type":"record","name":"R#","fields":[]}""")}]"),
        ["namesakes in a union"] = (SchemaType.Avro, static n => $"[{Each(n, """{"type":"fixed","name":"n#.F","size":#}""")}]"),
        ["aliases"] = (SchemaType.Avro, static n => $$"""{"type":"fixed","name":"F","size":1,"aliases":[{{Each(3 * n, "\"a#\"")}}]}"""),
        ["uses of a large enum"] = (SchemaType.Avro, static n =>
            Record($$"""{"name":"e","type":{{Enum(n)}}},{{Each(n, """{"name":"f#","type":"E"}""")}}""")
        ),
        ["fields of a default"] = (SchemaType.Avro, static n =>
            Record(
                $$$"""{"name":"r","default":{{{{Each(n, "\"f#\":1")}}}},"type":{{{Record(Each(n, """{"name":"f#","type":"int"}"""), "I")}}}}"""
            )
        ),
        ["digits of a property"] = (SchemaType.Avro, static n => $$"""{"type":"int","a":{{new string('7', 50 * n)}}}"""),
        ["digits of a number"] = (SchemaType.Json, static n => $$"""{"default":{{new string('7', 50 * n)}}e1}"""),
        ["references"] = (SchemaType.Json, static n =>
            """{"properties":{""" + Each(n, """ "p#":{"$ref":"§/$defs/d#"}""") + """},"$defs":{""" + Each(n, "\"d#\":{}") + "}}"
        ),
        ["alternatives"] = (SchemaType.Json, static n => $$"""{"oneOf":[{{Each(n, """{"const":#}""")}}]}"""),
    };

    private static readonly Dictionary<string, Action<int>> Data = new()
    {
        ["Avro symbols"] = static n => RoundTrip($$"""{"type":"array","items":{{Enum(n)}}}""", $"[{Each(n, "\"s#\"")}]"),
        ["Avro fields"] = static n => RoundTrip(Record(Each(n, """{"name":"f#","type":"int"}""")), $"{{{Each(n, "\"f#\":1")}}}"),
        ["Avro types of a union"] = static n =>
            RoundTrip(
                $$"""{"type":"array","items":[{{Each(n, """{"type":"record","name":"R#","fields":[]}""")}}]}""",
                $"[{Each(n, """{"R#":{}}""")}]"
            ),
        ["namesakes in two Avro unions"] = static n =>
            Assert.Empty(
                ParsedSchema
                    .Parse(SchemaType.Avro, $"[{Each(n, """{"type":"fixed","name":"a#.F","size":1}""")}]")
                    .FindDifferences(ParsedSchema.Parse(SchemaType.Avro, $"[{Each(n, """{"type":"fixed","name":"b#.F","size":1}""")}]"))
            ),
        ["absent Protobuf fields"] = static n =>
            Decode(
                $"message M {{ repeated M m = 1; {Each(n, "optional int32 f# = 10000#;", "")} }}",
                [.. Enumerable.Repeat<byte[]>([10, 0], n).SelectMany(static each => each)]
            ),
        ["unknown Protobuf constants"] = static n =>
            Decode(
                $"message M {{ repeated E e = 1; }} enum E {{ {Each(n, "C# = 1000#;", "")} }}",
                [.. Enumerable.Repeat<byte[]>([8, 1], n).SelectMany(static each => each)]
            ),
    };

    private static readonly Dictionary<string, (string Limit, Action Act)> Excesses = new()
    {
        ["a long package"] = ("1024 characters", static () =>
            Use(SchemaType.Protobuf, $"package {new string('p', 100_000)}; {Each(40_000, "message M# {}", "")}")
        ),
        ["a long message name"] = ("1024 characters", static () =>
            Use(SchemaType.Protobuf, $"message {new string('M', 100_000)} {{ {Each(40_000, "message M# {}", "")} }}")
        ),
        ["a package of many parts"] = ("101 parts", static () => Use(SchemaType.Protobuf, $"package {Each(400, "p", ".")};")),
        ["many long full names"] = ("16777216 characters", static () =>
            Use(SchemaType.Protobuf, $"package {new string('p', 1000)}; {Each(40_000, "message M# {}", "")}")
        ),
        ["deep indentation"] = ("16777216 characters", static () =>
            Use(
                SchemaType.Protobuf,
                $"{Each(31, "message M {", "")} option a = {new string('[', 30)}{Each(150_000, "1")}{new string(']', 30)}; {new string('}', 31)}"
            )
        ),
        ["options of many ranges"] = ("16777216 characters", static () =>
            Use(SchemaType.Protobuf, $"message M {{ extensions {Each(20_000, "1#")} [a = '{new string('a', 100_000)}']; }}")
        ),
        ["a long namespace"] = ("1024 characters", static () =>
            Use(SchemaType.Avro, Record(Each(40_000, """{"name":"f#","type":"R"}"""), Each(50_000, "n", ".") + ".R"))
        ),
        ["many long Avro names"] = ("16777216 characters", static () =>
            Use(SchemaType.Avro, Record(Each(40_000, """{"name":"f#","type":"R"}"""), new string('n', 1000) + ".R"))
        ),
        ["repeated definitions"] = ("16777216 characters", static () =>
            Use(
                SchemaType.Avro,
                Record(
                    $$"""{"name":"e","type":{{Enum(20_000)}}},"""
                        + Each(5_000, """{"name":"f#","type":{"type":"record","name":"D","doc":"#","fields":[{"name":"e","type":"E"}]}}""")
                )
            )
        ),
        ["a long address"] = ("1024 characters", static () =>
            Use(
                SchemaType.Json,
                $$"""{"$id":"http://a.example/{{new string('a', 50_000)}}","anyOf":[{{Each(20_000, """{"$id":"b#"}""")}}]}"""
            )
        ),
        ["nested combinations"] = ("combinations reads", static () =>
            Use(SchemaType.Json, $$"""{{Each(400, """{"anyOf":[""", "")}}{"title":"{{new string('a', 200_000)}}"}{{Each(400, "]}", "")}}""")
        ),
        ["nulls"] = ("9 bytes may have 10144", static () =>
            new AvroDecoder(AvroSchema.Parse(Nulls)).DecodeToJson([0x80, 0x80, 0x7A, 0, 0, 0, 0, 0, 0])
        ),
        ["empty records with a long name"] = ("4 bytes becomes more than", static () =>
            new AvroDecoder(
                AvroSchema.Parse($$"""{"type":"array","items":{{Record($$"""{"name":"{{new string('f', 100_000)}}","type":"null"}""")}}}""")
            ).DecodeToJson([0x80, 0x20, 0, 0])
        ),
        ["defaults of Protobuf fields"] = ("bytes becomes more than", static () =>
            Decode(
                $"syntax = 'proto3'; message M {{ repeated M m = 1; {Each(10_000, "int32 f# = 10000#;", "")} }}",
                [.. Enumerable.Repeat<byte[]>([10, 0], 1000).SelectMany(static each => each)]
            )
        ),
        ["defaults in defaults"] = ("adding the defaults", static () =>
            RoundTrip(
                Enumerable
                    .Range(1, 40)
                    .Aggregate(Record("", "R0"), static (inner, i) =>
                        Record(
                            $$$"""{"name":"a","type":{{{inner}}},"default":{}},{"name":"b","type":"R{{{i - 1}}}","default":{}}""",
                            $"R{i}"
                        )
                    ),
                "{}"
            )
        ),
    };

    public static TheoryData<string> Sizes => [.. Schemas.Keys.Concat(Data.Keys)];

    public static TheoryData<string> Limits => [.. Excesses.Keys];

    [Theory]
    [MemberData(nameof(Sizes))]
    public void Time_and_memory_are_linear_in(string name)
    {
        Action<int> act = Data.GetValueOrDefault(name) ?? (n => Use(Schemas[name].Type, Schemas[name].Text(n)));
        act(10);
        (TimeSpan time, long bytes) = ThreadCost.Measure(() => act(Usual));
        (TimeSpan tenfoldTime, long tenfoldBytes) = ThreadCost.Measure(() => act(10 * Usual));
        Assert.InRange(tenfoldBytes, 0, 20 * bytes);
        // Collections and the cache make large inputs slower. Quadratic work takes a hundred times as long, and seconds.
        Assert.InRange(tenfoldTime, TimeSpan.Zero, (30 * time) + TimeSpan.FromSeconds(3));
    }

    [Theory]
    [MemberData(nameof(Limits))]
    public void A_limit_names_itself_and_ends_the_work_for(string name)
    {
        Exception? error = null;
        (_, long bytes) = ThreadCost.Measure(() => error = Xunit.Record.Exception(Excesses[name].Act));
        Assert.True(error is SchemaException or SchemaDataException, $"{error}");
        Assert.Contains(Excesses[name].Limit, error.Message);
        Assert.InRange(bytes, 0, 500_000_000);
    }

    [Fact]
    public void A_thousand_nulls_are_decoded() => RoundTrip(Nulls, $"[{Each(1000, "null")}]");

    [Fact]
    public void Many_numbers_find_their_type_in_a_union() =>
        Assert.NotNull(AvroJson.Read(AvroSchema.Parse("""{"type":"array","items":["int","long","double"]}"""), $"[{Each(10_000, "1.5")}]"));

    [Fact]
    public void An_error_deep_in_JSON_does_not_overflow_the_stack()
    {
        AvroSchema schema = AvroSchema.Parse(Record("""{"name":"a","type":"R"}"""));
        string json = $"{Each(990, "{\"a\":", "")}1{new string('}', 990)}";
        AssertShortError("R.a: expected R instead of 1", OnStackOf(2048, () => AvroJson.Read(schema, json)));
    }

    [Fact]
    public void An_error_deep_in_a_value_does_not_overflow_the_stack()
    {
        var schema = (AvroRecordSchema)AvroSchema.Parse(Record("""{"name":"a","type":"R"}"""));
        object value = Enumerable.Range(0, 990).Aggregate((object)1, (inner, _) => new AvroRecord(schema) { [0] = inner });
        AssertShortError(
            "R.a: expected 'R' instead of the value 1",
            OnStackOf(2048, () => AvroEncoder.Encode(schema, value, new ArrayBufferWriter<byte>()))
        );
    }

    // A long chain of types leaves as little of the stack.
    [Fact]
    public void A_deep_property_does_not_overflow_the_rest_of_the_stack()
    {
        AvroSchema schema = AvroSchema.Parse($$"""{"type":"int","a":{{Each(990, "{\"a\":", "")}}1{{new string('}', 991)}}""");
        Assert.IsType<SchemaException>(OnStackOf(192, () => AvroPrinter.Print(schema)));
    }

    private static void AssertShortError(string end, Exception? error)
    {
        string message = Assert.IsType<SchemaDataException>(error).Message;
        Assert.EndsWith(end, message);
        Assert.InRange(message.Length, 0, 2100);
    }

    private static Exception? OnStackOf(int kibibytes, Action act)
    {
        Exception? error = null;
        Thread thread = new(() => error = Xunit.Record.Exception(act), kibibytes * 1024);
        thread.Start();
        thread.Join();
        return error;
    }

    private static void Use(SchemaType type, string text)
    {
        ParsedSchema schema = ParsedSchema.Parse(type, text);
        Assert.Empty(schema.FindDifferences(ParsedSchema.Parse(type, schema.Normalize().Text)));
        if (schema is ParsedAvroSchema avro)
            _ = new AvroDecoder(avro.Schema);
        if (schema is ParsedProtoSchema proto)
            ParsedSchema.Parse(type, Convert.ToBase64String(proto.ToDescriptor()) is { Length: > 16 } descriptor ? descriptor : text);
    }

    private static void RoundTrip(string text, string json)
    {
        AvroSchema schema = AvroSchema.Parse(text);
        ArrayBufferWriter<byte> data = new();
        AvroEncoder.EncodeJson(schema, json, data);
        Assert.Equal(json, new AvroDecoder(schema).DecodeToJson(data.WrittenSpan, AvroJsonStyle.Avro));
    }

    private static void Decode(string text, byte[] data) =>
        new ProtoDecoder((ParsedProtoSchema)ParsedSchema.Parse(SchemaType.Protobuf, text)).DecodeToJson(data, "M");

    private static string Record(string fields, string name = "R") => $$"""{"type":"record","name":"{{name}}","fields":[{{fields}}]}""";

    private static string Enum(int symbols) => $$"""{"type":"enum","name":"E","symbols":[{{Each(symbols, "\"s#\"")}}]}""";

    /// <summary>Repeats a text with its number in the place of #. § stands for # itself.</summary>
    private static string Each(int count, string text, string separator = ",") =>
        string.Join(
            separator,
            Enumerable.Range(0, count).Select(i => text.Replace("10000#", $"{100_000 + i}").Replace("#", $"{i}").Replace('§', '#'))
        );
}
