using System.Buffers;
using System.Diagnostics;
using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using global::Avro.Generic;
using global::Avro.IO;
using Google.Protobuf;
using Moldau.Schemas.Avro;
using Moldau.Schemas.Checking;
using Moldau.Schemas.Tests.Avro;
using Moldau.Schemas.Tests.Protobuf;
using Moldau.Schemas.Tests.Protobuf.Protos;

namespace Moldau.Schemas.Tests.Checking;

/// <summary>Mutates valid payloads, and compares the content check with Apache.Avro, Google.Protobuf and JsonSchema.Net.</summary>
public sealed partial class LibraryAgreementTests
{
    private const int MutantsPerSeed = 50;

    private const string OrderSchema = """
        {"$schema":"http://json-schema.org/draft-07/schema#","type":"object","required":["id","lines"],"additionalProperties":false,
         "definitions":{"line":{"type":"object","required":["sku"],
           "properties":{"sku":{"type":"string","pattern":"^[A-Z][0-9]+"},"count":{"type":"integer","minimum":1,"maximum":50}}}},
         "properties":{"id":{"type":"integer","multipleOf":2},"state":{"enum":["new","paid",null]},"note":{"type":"string","maxLength":5},
           "tags":{"type":"array","uniqueItems":true,"items":{"type":"string"}},
           "pay":{"oneOf":[{"type":"boolean"},{"type":"number","exclusiveMinimum":0},{"type":"object","required":["a"]}]},
           "lines":{"type":"array","minItems":1,"items":{"$ref":"#/definitions/line"}}}}
        """;

    private const string OrderJson =
        """{"id":42,"state":"paid","note":"Brno","tags":["a","b"],"pay":1.5,"lines":[{"sku":"A1","count":3},{"sku":"B22"}]}""";

    // What the specification of Avro forbids, and its library for .NET does not check.
    private static readonly string[] StricterThanAvro =
    [
        "is not UTF-8",
        "more than 32 bits",
        "more than 64 bits",
        "size that it states",
        "steps",
    ];

    private static readonly DataCheck Proto = DataCheck.Of(
        ProtoDecoderTests.Schema,
        ProtoDecoderTests.Schema.FindIndexes(Order.Descriptor.FullName)
    );
    private static readonly DataCheck Json = DataCheck.Of(ParsedSchema.Parse(SchemaType.Json, OrderSchema), []);
    private static readonly global::Json.Schema.JsonSchema OtherJson = global::Json.Schema.JsonSchema.FromText(OrderSchema);

    // The first example of each kind.
    private readonly Dictionary<string, string> disagreements = [];

    [Fact]
    public void Mutated_payloads_are_judged_as_the_libraries_judge_them()
    {
        bool[][] verdicts = [.. Enumerable.Range(0, 40).SelectMany(Compare)];
        Assert.True(disagreements.Count == 0, string.Join('\n', disagreements.Values));
        foreach (int language in Enumerable.Range(0, 3))
            Assert.InRange(verdicts.Count(each => each[language]), 20, verdicts.Length - 20);
    }

    [Fact]
    [Trait("category", "long")]
    public void The_content_check_survives_fuzzing()
    {
        double minutes = double.Parse(Environment.GetEnvironmentVariable("MOLDAU_MINUTES") ?? "10", CultureInfo.InvariantCulture);
        int seed = 0;
        for (var watch = Stopwatch.StartNew(); watch.Elapsed.TotalMinutes < minutes; seed++)
            Compare(seed);
        Assert.True(disagreements.Count == 0, string.Join('\n', disagreements.Values));
        TestContext.Current.TestOutputHelper!.WriteLine($"{seed * MutantsPerSeed} payloads in each language");
    }

    // Returns whether each mutant is valid, in each language.
    private List<bool[]> Compare(int seed)
    {
        var random = new Random(seed);
        string text = new SchemaGenerator(seed).Record().ToJsonString();
        var avro = (ParsedAvroSchema)ParsedSchema.Parse(SchemaType.Avro, text);
        var encoded = new ArrayBufferWriter<byte>();
        AvroEncoder.Encode(avro.Schema, new ValueGenerator(seed).Value(avro.Schema), encoded);
        DataCheck check = DataCheck.Of(avro, []);
        Assert.Null(check.Objection(encoded.WrittenSpan, DataCheck.NewBudget()));
        var other = global::Avro.Schema.Parse(text);
        byte[] message = ProtoDecoderTests.Order(random).ToByteArray();
        List<bool[]> verdicts = [];
        for (int i = 0; i < MutantsPerSeed; i++)
            verdicts.Add([
                CompareAvro(check, other, Mutate(encoded.WrittenSpan, random), seed),
                CompareProtobuf(Mutate(message, random), seed),
                CompareJson(Mutate(Encoding.UTF8.GetBytes(OrderJson), random), seed),
            ]);
        return verdicts;
    }

    private static byte[] Mutate(ReadOnlySpan<byte> valid, Random random)
    {
        List<byte> bytes = [.. valid];
        for (int left = random.Next(1, 3); left > 0 && bytes.Count > 0; left--)
        {
            int at = random.Next(bytes.Count);
            Action mutation = random.Next(6) switch
            {
                0 => () => bytes.RemoveRange(at, Math.Min(bytes.Count - at, random.Next(1, 12))),
                1 => () => bytes.Insert(at, bytes[random.Next(bytes.Count)]),
                2 => () => bytes[at] = (byte)random.Next(256),
                3 => () => bytes[at] = bytes[random.Next(bytes.Count)],
                _ => () => bytes[at] ^= (byte)(1 << random.Next(4)),
            };
            mutation();
        }

        return [.. bytes];
    }

    private bool CompareAvro(DataCheck check, global::Avro.Schema schema, byte[] data, int seed)
    {
        string? objection = check.Objection(data, DataCheck.NewBudget());
        if (objection is not null && Array.Exists(StricterThanAvro, rule => objection.Contains(rule, StringComparison.Ordinal)))
            return false;
        // The library allocates what a count or a length announces, before it reads.
        var input = new MemoryStream(data);
        bool isRead = Succeeds(() => new GenericReader<object>(schema, schema).Read(null!, new BoundedDecoder(input)));
        return Agree(objection, isRead && input.Position == data.Length, data, seed);
    }

    private bool CompareProtobuf(byte[] data, int seed)
    {
        string? objection = Proto.Objection(data, DataCheck.NewBudget());
        return (objection is null || !StricterThanProtobuf().IsMatch(objection))
            && Agree(objection, Succeeds(() => Order.Parser.ParseFrom(data)), data, seed);
    }

    // The library for .NET skips the wire types 6 and 7, which do not exist, in the entry of a map. It also cuts a length to 32 bits, and
    // takes a packed field for empty if the rest is negative.
    [GeneratedRegex(@"is no tag of a field|expected \d{10,} bytes")]
    private static partial Regex StricterThanProtobuf();

    private bool CompareJson(byte[] data, int seed)
    {
        string? objection = Json.Objection(data, DataCheck.NewBudget());
        JsonElement value = default;
        if (!Succeeds(() => value = JsonElement.Parse(new UTF8Encoding(false, true).GetString(data))))
            return Agree(objection, isValid: false, data, seed);
        // The library reads one value of a key that an object has twice. Consumers may read the other, so the check judges both.
        if (objection is not null && !Succeeds(() => JsonElement.Parse(data, new JsonDocumentOptions { AllowDuplicateProperties = false })))
            return false;
        // The library has no verdict on numbers beyond a decimal.
        bool isValid = false;
        return Succeeds(() => isValid = OtherJson.Evaluate(value).IsValid) && Agree(objection, isValid, data, seed);
    }

    private bool Agree(string? objection, bool isValid, byte[] data, int seed, [CallerMemberName] string language = "")
    {
        if (isValid != (objection is null))
            disagreements.TryAdd(
                $"{language} {string.Concat((objection ?? "").Where(char.IsLetter))}",
                $"{language}, seed {seed}: the library says {isValid}, and the check '{objection}', for {Convert.ToHexString(data)}"
            );
        return isValid;
    }

    private static bool Succeeds(Action read) => Record.Exception(read) is null;

    /// <summary>Passes calls to Apache Avro's decoder, and fails before it allocates more than the input can hold.</summary>
    private sealed class BoundedDecoder(MemoryStream input) : global::Avro.IO.Decoder
    {
        private readonly BinaryDecoder inner = new(input);

        public void ReadNull() => inner.ReadNull();

        public bool ReadBoolean() => inner.ReadBoolean();

        public int ReadInt() => inner.ReadInt();

        public long ReadLong() => inner.ReadLong();

        public float ReadFloat() => inner.ReadFloat();

        public double ReadDouble() => inner.ReadDouble();

        public byte[] ReadBytes() => WithLength(inner.ReadBytes);

        public string ReadString() => WithLength(inner.ReadString);

        public int ReadEnum() => inner.ReadEnum();

        public long ReadArrayStart() => Count(inner.ReadArrayStart());

        public long ReadArrayNext() => Count(inner.ReadArrayNext());

        public long ReadMapStart() => Count(inner.ReadMapStart());

        public long ReadMapNext() => Count(inner.ReadMapNext());

        public int ReadUnionIndex() => checked((int)inner.ReadLong());

        public void ReadFixed(byte[] buffer) => inner.ReadFixed(buffer);

        public void ReadFixed(byte[] buffer, int start, int length) => inner.ReadFixed(buffer, start, length);

        public void SkipNull() => inner.SkipNull();

        public void SkipBoolean() => inner.SkipBoolean();

        public void SkipInt() => inner.SkipInt();

        public void SkipLong() => inner.SkipLong();

        public void SkipFloat() => inner.SkipFloat();

        public void SkipDouble() => inner.SkipDouble();

        public void SkipBytes() => inner.SkipBytes();

        public void SkipString() => inner.SkipString();

        public void SkipEnum() => inner.SkipEnum();

        public void SkipUnionIndex() => inner.SkipUnionIndex();

        public void SkipFixed(int len) => inner.SkipFixed(len);

        private static long Count(long items) => items is >= 0 and <= 2_000_000 ? items : throw new InvalidDataException();

        private T WithLength<T>(Func<T> read)
        {
            long start = input.Position;
            if ((ulong)inner.ReadLong() > (ulong)(input.Length - input.Position))
                throw new EndOfStreamException();
            input.Position = start;
            return read();
        }
    }
}
