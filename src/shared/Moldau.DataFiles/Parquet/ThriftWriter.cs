using System.Buffers;
using System.Text;
using Moldau.Encodings;

namespace Moldau.DataFiles.Parquet;

/// <summary>Specifies the types of Thrift's compact protocol, in which Parquet's footers and page headers are written.</summary>
internal enum ThriftType : byte
{
    Stop,
    True,
    False,
    Byte,
    I16,
    I32,
    I64,
    Double,
    Binary,
    List,
    Set,
    Map,
    Struct,
}

/// <summary>Writes one struct in Thrift's compact protocol. The field numbers are those of <c>parquet.thrift</c>.</summary>
internal sealed class ThriftWriter(IBufferWriter<byte> target)
{
    private readonly Stack<int> outer = [];
    private int lastField;

    public ThriftWriter Int(int field, int value) => Header(field, ThriftType.I32).Item(value);

    public ThriftWriter Long(int field, long value) => Header(field, ThriftType.I64).Item(value);

    public ThriftWriter Flag(int field, bool value) => Header(field, value ? ThriftType.True : ThriftType.False);

    public ThriftWriter Bytes(int field, ReadOnlySpan<byte> value) => Header(field, ThriftType.Binary).Item(value);

    public ThriftWriter Text(int field, string value) => Bytes(field, Encoding.UTF8.GetBytes(value));

    /// <summary>Begins a field with a struct.</summary>
    public ThriftWriter Begin(int field) => Header(field, ThriftType.Struct).Begin();

    /// <summary>Begins a struct in a list.</summary>
    public ThriftWriter Begin()
    {
        outer.Push(lastField);
        lastField = 0;
        return this;
    }

    public ThriftWriter End()
    {
        target.Write([(byte)ThriftType.Stop]);
        outer.TryPop(out lastField);
        return this;
    }

    /// <summary>Begins a field with a list, whose items follow.</summary>
    public ThriftWriter List(int field, ThriftType type, int count)
    {
        Header(field, ThriftType.List);
        target.Write([(byte)((Math.Min(count, 15) << 4) | (int)type)]);
        if (count >= 15)
            Varint.Append(target, (ulong)count);
        return this;
    }

    public ThriftWriter Item(long value)
    {
        Varint.Append(target, ZigZag.Encode(value));
        return this;
    }

    public ThriftWriter Item(ReadOnlySpan<byte> value)
    {
        Varint.Append(target, (ulong)value.Length);
        target.Write(value);
        return this;
    }

    // Fields rise by at most 15 in all structs that are written here.
    private ThriftWriter Header(int field, ThriftType type)
    {
        target.Write([(byte)(((field - lastField) << 4) | (int)type)]);
        lastField = field;
        return this;
    }
}
