using System.Buffers;
using System.Globalization;
using System.Numerics;
using System.Runtime.InteropServices;
using System.Text;
using Moldau.Connect.Avro;
using Moldau.DataFiles.Columns;
using Moldau.DataFiles.Parquet;
using Codec = Moldau.DataFiles.Parquet.ThriftFields.Codec;

namespace Moldau.Connect.Sinks.Storage;

/// <summary>Parquet files, by the writer of tables. A record is encoded as the entries of its leaves, and each run becomes a row group.</summary>
internal sealed class ParquetFormat(string codec, bool keepsNull) : FileFormat
{
    private const int IdleBytesMax = 64 << 20;

    private readonly SchemaCache<Node> layouts = new(Layout);

    // The buffers of the last file serve the next one.
    private Buffers? idle;

    public override string Extension =>
        codec switch
        {
            "snappy" or "zstd" => $".{codec}.parquet",
            "gzip" => ".gz.parquet",
            _ => ".parquet",
        };

    public override void Check(Schema? schema) => layouts.Get(Required(schema));

    public override void Encode(Schema? schema, object value, ArrayBufferWriter<byte> target) =>
        Shred(layouts.Get(Required(schema)), value, default, target);

    public override IEnumerable<ReadOnlyMemory<byte>> Assemble(Schema? schema, IEnumerable<RecordRun> runs)
    {
        int number = codec switch
        {
            "snappy" => Codec.Snappy,
            "gzip" => Codec.Gzip,
            "zstd" => Codec.Zstd,
            _ => Codec.Uncompressed,
        };
        Node layout = layouts.Get(schema!);
        Buffers buffers = ReferenceEquals(idle?.Layout, layout) ? idle : Buffers.For(layout, number);
        ParquetWriter writer = buffers.Writer;
        LeafValues[] leaves = buffers.Leaves;
        idle = null;
        foreach (RecordRun run in runs)
        {
            Distribute(run.Bytes.Span, writer.Leaves, leaves);
            writer.AddRowGroup(run.Count, index => leaves[index]);
            yield return writer.Take();
        }
        writer.Finish();
        if (leaves.Sum(static leaf => leaf.Heap.Length + (10L * leaf.Definitions.Capacity)) <= IdleBytesMax)
            idle = buffers;
        yield return writer.Take();
    }

    private static void Distribute(ReadOnlySpan<byte> entries, TableLeaf[] columns, LeafValues[] leaves)
    {
        Array.ForEach(leaves, static leaf => leaf.Clear());
        while (!entries.IsEmpty)
        {
            Entry entry = MemoryMarshal.Read<Entry>(entries);
            TableLeaf column = columns[entry.Leaf];
            LeafValues leaf = leaves[entry.Leaf];
            int length = column.HasBytes ? (int)entry.Value : 0;
            leaf.Definitions.Add(entry.Definition);
            leaf.Repetitions.Add(entry.Repetition);
            if (entry.Definition == column.DefinitionMax)
                leaf.Values.Add(column.HasBytes ? Column.RangeOf(leaf.Keep(entries.Slice(Entry.Size, length)), length) : entry.Value);
            entries = entries[(Entry.Size + length)..];
        }
    }

    // The entry has the levels that are reached above this node. The schema chooses the case, because testing a value for each type is slow.
    private void Shred(Node node, object? value, Entry entry, ArrayBufferWriter<byte> target)
    {
        Schema schema = node.Schema;
        value ??= keepsNull && schema.IsOptional ? null : schema.DefaultValue;
        entry.Definition += (byte)(value is not null && schema.IsOptional ? 1 : 0);
        entry.Leaf = (ushort)node.FirstLeaf;
        switch (schema.Logical == LogicalType.None ? schema.Type : (DataType?)null, value)
        {
            case (_, null) when schema.IsOptional:
                WriteAbsence(node, entry, target);
                break;
            case (DataType.String, string text):
                entry.WriteTo(target, text);
                break;
            case (DataType.Int64, long number):
                entry.WriteTo(target, number);
                break;
            case (DataType.Int32, int number):
                entry.WriteTo(target, number);
                break;
            case (DataType.Float64, double number):
                entry.WriteTo(target, BitConverter.DoubleToInt64Bits(number));
                break;
            case (DataType.Struct, Struct content) when ReferenceEquals(content.Schema, schema) || content.Schema.HasShapeOf(schema):
                for (int i = 0; i < node.Children.Length; i++)
                    Shred(node.Children[i], content.Values[i], entry, target);
                break;
            case (DataType.Array, IReadOnlyList<object?> elements):
                ShredList(node, elements, entry, target);
                break;
            case (DataType.Map, IReadOnlyDictionary<object, object?> map):
                ShredMap(node, map, entry, target);
                break;
            default:
                WriteLeaf(node, value, entry, target);
                break;
        }
    }

    private void ShredList(Node node, IReadOnlyList<object?> elements, Entry entry, ArrayBufferWriter<byte> target)
    {
        int count = elements.Count;
        if (count == 0)
            WriteAbsence(node, entry, target);
        entry.Definition++;
        for (int i = 0; i < count; i++, entry.Repetition = node.Repetition)
            Shred(node.Children[0], elements[i], entry, target);
    }

    private void ShredMap(Node node, IReadOnlyDictionary<object, object?> map, Entry entry, ArrayBufferWriter<byte> target)
    {
        if (map.Count == 0)
            WriteAbsence(node, entry, target);
        entry.Definition++;
        foreach ((object key, object? value) in map)
        {
            Shred(node.Children[0], key, entry, target);
            Shred(node.Children[1], value, entry, target);
            entry.Repetition = node.Repetition;
        }
    }

    // A null, and an empty list or map, have an entry in each leaf below them.
    private static void WriteAbsence(Node node, Entry entry, ArrayBufferWriter<byte> target)
    {
        for (int i = 0; i < node.Leaves; i++, entry.Leaf++)
            entry.WriteTo(target, 0);
    }

    private static void WriteLeaf(Node node, object? value, Entry entry, ArrayBufferWriter<byte> target)
    {
        if (value is null || !SchemaCheck.Fits(node.Schema, value))
            throw SchemaCheck.Mismatch(node.Schema, value, $"the field '{node.Field.Name}'");
        TypeKind kind = node.Field.Type.Kind;
        switch (value is BigDecimal exact && kind != TypeKind.String ? Unscaled(node, exact) : value)
        {
            // The ends of a long stand for infinity, and stay there.
            case Instant instant when kind == TypeKind.TimestampTz:
                entry.WriteTo(target, long.CreateSaturating((Int128)instant.UnixMs * 1000));
                break;
            case Instant instant:
                entry.WriteTo(target, instant.ToNumber(node.Schema.Logical));
                break;
            case BigDecimal number:
                entry.WriteTo(target, number.ToPlainString());
                break;
            case byte[] bytes:
                entry.WriteTo(target, bytes.Length);
                target.Write(bytes);
                break;
            case var number:
                entry.WriteTo(target, number is float real ? BitConverter.SingleToInt32Bits(real) : Convert.ToInt64(number, null));
                break;
        }
    }

    private static object Unscaled(Node node, BigDecimal number)
    {
        IcebergType type = node.Field.Type;
        if (number.Scale != type.Scale || BigInteger.Abs(number.Unscaled) >= Decimals.PowerOf(type.Precision))
            throw new DataException($"a number does not fit the field '{node.Field.Name}', which is a {type}");
        return TableLeaf.PhysicalOf(type) is (PhysicalType.FixedBytes, int length)
            ? Decimals.Write((Int128)number.Unscaled, length, stackalloc byte[16]).ToArray()
            : (long)number.Unscaled;
    }

    private static Node Layout(Schema root)
    {
        if (root.Type != DataType.Struct)
            throw new DataException("Parquet needs a struct as the value");
        int ids = 0;
        int leaves = 0;
        Node layout = NodeOf("record", root.IsOptional ? root with { IsOptional = false } : root, 0);
        return leaves <= ushort.MaxValue ? layout : throw new DataException($"Parquet files can have {ushort.MaxValue} columns");

        Node NodeOf(string name, Schema schema, int repetition)
        {
            int id = ids++;
            int firstLeaf = leaves;
            repetition += schema.ValueSchema is null ? 0 : 1;
            Node[] children = schema.Type switch
            {
                DataType.Struct when schema.Fields.Count == 0 => throw new DataException(
                    $"Parquet cannot hold the field '{name}', a struct without fields"
                ),
                DataType.Struct => [.. schema.Fields.Select(field => NodeOf(field.Name, field.Schema, repetition))],
                DataType.Array => [NodeOf("element", schema.ValueSchema!, repetition)],
                DataType.Map =>
                [
                    NodeOf("key", schema.KeySchema! with { IsOptional = false }, repetition),
                    NodeOf("value", schema.ValueSchema!, repetition),
                ],
                _ => [],
            };
            leaves += children.Length == 0 ? 1 : 0;
            IcebergField column = new(
                id,
                name,
                TypeOf(schema) with
                {
                    Fields = [.. children.Select(static child => child.Field)],
                },
                !schema.IsOptional
            );
            return new(column, schema, children, firstLeaf, leaves - firstLeaf, (byte)repetition);
        }
    }

    // Spark and Hive read no times of day, and no decimals of more than 38 digits. These become milliseconds and text.
    private static IcebergType TypeOf(Schema schema)
    {
        int precision = int.TryParse(schema.Parameter(AvroOptions.Precision), CultureInfo.InvariantCulture, out int digits)
            ? digits
            : IcebergType.PrecisionMax;
        return schema switch
        {
            { Logical: LogicalType.Decimal }
                when precision is > 0 and <= IcebergType.PrecisionMax && schema.Scale >= 0 && schema.Scale <= precision => new(
                TypeKind.Decimal,
                [],
                precision,
                schema.Scale
            ),
            { Logical: LogicalType.Decimal } or { Type: DataType.String } => new(TypeKind.String, []),
            { Logical: LogicalType.Date } => new(TypeKind.Date, []),
            { Logical: LogicalType.Timestamp } => new(TypeKind.TimestampTz, []),
            { Type: DataType.Int8 or DataType.Int16 or DataType.Int32 } => new(TypeKind.Int, []),
            { Type: DataType.Int64 } => new(TypeKind.Long, []),
            { Type: DataType.Float32 } => new(TypeKind.Float, []),
            { Type: DataType.Float64 } => new(TypeKind.Double, []),
            { Type: DataType.Boolean } => new(TypeKind.Boolean, []),
            { Type: DataType.Bytes } => new(TypeKind.Binary, []),
            { Type: DataType.Array } => new(TypeKind.List, []),
            { Type: DataType.Map } => new(TypeKind.Map, []),
            _ => new(TypeKind.Struct, []),
        };
    }

    /// <param name="Repetition">The lists and maps around the node's content, itself included.</param>
    private sealed record Node(IcebergField Field, Schema Schema, Node[] Children, int FirstLeaf, int Leaves, byte Repetition);

    private sealed record Buffers(Node Layout, ParquetWriter Writer, LeafValues[] Leaves)
    {
        public static Buffers For(Node layout, int codec)
        {
            ParquetWriter writer = new(layout.Field.Type, metrics: null, codec);
            return new(layout, writer, [.. writer.Leaves.Select(static _ => new LeafValues())]);
        }
    }

    /// <summary>Represents a value or a null of one leaf. For bytes, the value is their length, and they follow.</summary>
    [StructLayout(LayoutKind.Sequential, Pack = 1)]
    private record struct Entry(ushort Leaf, byte Definition, byte Repetition, long Value)
    {
        public const int Size = 12;

        public readonly void WriteTo(ArrayBufferWriter<byte> target, long value)
        {
            Write(target.GetSpan(Size), value);
            target.Advance(Size);
        }

        public readonly void WriteTo(ArrayBufferWriter<byte> target, string text)
        {
            Span<byte> space = target.GetSpan(Size + Encoding.UTF8.GetMaxByteCount(text.Length));
            int length = Encoding.UTF8.GetBytes(text, space[Size..]);
            Write(space, length);
            target.Advance(Size + length);
        }

        private readonly void Write(Span<byte> space, long value)
        {
            ref Entry written = ref MemoryMarshal.AsRef<Entry>(space);
            written.Leaf = Leaf;
            written.Definition = Definition;
            written.Repetition = Repetition;
            written.Value = value;
        }
    }
}
