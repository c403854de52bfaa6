using System.Buffers.Binary;
using Moldau.DataFiles;
using Moldau.DataFiles.Columns;
using Moldau.Schemas;
using Moldau.Schemas.Avro;
using Moldau.Tables.Columns;
using static Moldau.Tables.Decoding.AvroShape;

namespace Moldau.Tables.Decoding;

/// <summary>Reads Avro's binary encoding into columns. Bytes after the value are ignored, as in Java.</summary>
internal sealed class AvroRecordDecoder(AvroSchema schema, bool mapsConnectTypes) : RecordDecoder
{
    private readonly AvroShape root = AvroShape.Of(schema, mapsConnectTypes);
    private readonly Dictionary<AvroSchema, AvroDecoder> printers = [];
    private AvroReadStep? generic;

    public override Shape Shape => root;

    // Confluent's serializers write a value of the schema "bytes" without its length.
    private bool IsUnframed => root is { How: Reading.Bytes, Size: < 0, Branches: null };

    public override void Read(ReadOnlySpan<byte> data, Binding target, int slot)
    {
        if (IsUnframed)
        {
            target.SetBytes(slot, data);
            return;
        }
        var input = new AvroInput(data);
        Read(ref input, data, root, target, slot);
    }

    public override void Identify(ReadOnlySpan<byte> key, KeyIdentity identity)
    {
        var input = new AvroInput(key, SchemaLimits.ValuesMax(key.Length));
        identity.AddTypeName((schema as AvroRecordSchema)?.FullName);
        identity.AddAvro(
            IsUnframed ? input.Take(key.Length).ToArray() : (generic ??= new AvroResolver().Resolve(schema, schema)).Read(ref input)
        );
        // Bytes that only look like the id of a schema must not make two keys equal.
        if (input.Remaining > 0)
            throw input.Error("expected the end of the key");
    }

    private static int ReadIndex(ref AvroInput input, int count) =>
        input.ReadLong() is var index && (ulong)index < (ulong)count
            ? (int)index
            : throw input.Error($"expected one of {count} branches or symbols, instead of {index}");

    private static ReadOnlySpan<byte> ReadBytes(ref AvroInput input, AvroShape shape) =>
        shape.Size < 0 ? input.ReadBytes() : input.Take(shape.Size);

    private static void ReadLeaf(ref AvroInput input, AvroShape shape, Binding target, int slot)
    {
        switch (shape.How)
        {
            case Reading.Boolean:
                target.SetInteger(slot, input.ReadBoolean() ? 1 : 0);
                break;
            case Reading.Int or Reading.Long:
                target.SetInteger(slot, shape.How == Reading.Int ? input.ReadInt() : input.ReadLong());
                break;
            case Reading.Float or Reading.Double:
                target.SetReal(slot, shape.How == Reading.Float ? input.ReadFloat() : input.ReadDouble());
                break;
            case Reading.Bytes:
                target.SetBytes(slot, ReadBytes(ref input, shape));
                break;
            case Reading.Text:
                target.SetText(slot, input.ReadBytes());
                break;
            case Reading.Enum:
                target.SetBytes(slot, shape.Symbols[ReadIndex(ref input, shape.Symbols.Length)]);
                break;
            case Reading.Time:
                target.SetTime(slot, input.ReadLong(), shape.Unit);
                break;
            case Reading.Decimal:
                target.SetDecimal(slot, Decimals.Read(ReadBytes(ref input, shape)));
                break;
            case not Reading.Null:
                ReadRareLeaf(ref input, shape, target, slot);
                break;
        }
    }

    private static void ReadRareLeaf(ref AvroInput input, AvroShape shape, Binding target, int slot)
    {
        switch (shape.How)
        {
            case Reading.TimeText:
                ReadOnlySpan<byte> text = input.ReadBytes();
                bool isTime = TimeText.TryReadTime(text, out long micros, out bool isExact);
                if (isTime)
                    target.SetInteger(slot, micros);
                if (!isTime || !isExact)
                    target.RescueText(text, isInColumn: isTime);
                break;
            case Reading.VariableDecimal:
                int scale = input.ReadInt();
                target.SetText(slot, Decimals.ToText(input.ReadBytes(), scale));
                break;
            case Reading.DecimalText:
                target.SetText(slot, Decimals.ToText(ReadBytes(ref input, shape), shape.TextScale));
                break;
            case Reading.BigDecimal:
                var number = new AvroInput(input.ReadBytes());
                target.SetText(slot, Decimals.ToText(number.ReadBytes(), number.ReadInt()));
                break;
            case Reading.Uuid:
                target.SetText(slot, new Guid(input.Take(16), bigEndian: true).ToString());
                break;
            case Reading.Duration:
                slot = target.Open(slot);
                foreach (Binding part in target.Children)
                    part.SetInteger(slot, BinaryPrimitives.ReadUInt32LittleEndian(input.Take(4)));
                break;
        }
    }

    private void Read(ref AvroInput input, ReadOnlySpan<byte> data, AvroShape shape, Binding target, int slot)
    {
        int branch = shape.Branches is { } branches ? branches[ReadIndex(ref input, branches.Length)] : 0;
        if (branch < 0)
            return;
        switch (shape.How)
        {
            case Reading.Record:
                // Fields can take no bytes.
                input.Count(shape.Parts.Length);
                slot = target.Open(slot);
                for (int i = 0; i < shape.Parts.Length; i++)
                    Read(ref input, data, shape.Parts[i], target.Children[i], slot);
                break;
            case Reading.Union:
                Read(ref input, data, shape.Parts[branch], target.Children[branch], target.Open(slot));
                break;
            case Reading.Array or Reading.Map:
                target.Open(slot);
                ReadElements(ref input, data, shape, target);
                break;
            case Reading.Json:
                int start = input.Position;
                shape.Generic.Step.Read(ref input);
                target.SetText(slot, PrinterOf(shape.Generic.Schema).DecodeToJson(data[start..input.Position]));
                break;
            default:
                ReadLeaf(ref input, shape, target, slot);
                break;
        }
    }

    private void ReadElements(ref AvroInput input, ReadOnlySpan<byte> data, AvroShape shape, Binding target)
    {
        for (long left = input.ReadBlock(); left > 0; left = left > 1 ? left - 1 : input.ReadBlock())
        {
            int element = target.AddElement();
            for (int i = 0; i < shape.Parts.Length; i++)
                Read(ref input, data, shape.Parts[i], target.Children[i], element);
        }
    }

    private AvroDecoder PrinterOf(AvroSchema type) =>
        printers.GetValueOrDefault(type) ?? (printers[type] = new AvroDecoder(type) { JsonBytesMax = JsonBytesMax });
}
