namespace Moldau.DataFiles.Parquet;

/// <summary>Represents the numbers, structs and lists of a struct in Thrift's compact protocol. Merging needs no other field.</summary>
internal sealed class ThriftStruct
{
    private const int DepthMax = 16;

    private readonly List<(int Field, object Value)> fields = [];

    /// <exception cref="InvalidDataException">The struct is damaged.</exception>
    public static ThriftStruct Read(ref ByteInput input, int depth = 0)
    {
        var result = new ThriftStruct();
        int field = 0;
        for (byte header; (header = input.Take(1)[0]) != (byte)ThriftType.Stop; )
        {
            field = header >> 4 == 0 ? (int)input.ReadSigned() : field + (header >> 4);
            var type = (ThriftType)(header & 15);
            if (type is not (ThriftType.True or ThriftType.False) && ReadValue(ref input, type, depth + 1) is { } value)
                result.fields.Add((field, value));
        }
        return result;
    }

    public long? FindNumber(int field) => Find(field) as long?;

    public long Number(int field) => FindNumber(field) ?? throw Missing(field);

    public ThriftStruct Struct(int field) => Find(field) as ThriftStruct ?? throw Missing(field);

    public List<ThriftStruct> Structs(int field) => Find(field) as List<ThriftStruct> ?? throw Missing(field);

    private static InvalidDataException Missing(int field) => new($"a struct of the Parquet file lacks its field {field}");

    private static object? ReadValue(ref ByteInput input, ThriftType type, int depth)
    {
        switch (depth > DepthMax ? ThriftType.Stop : type)
        {
            case ThriftType.I16 or ThriftType.I32 or ThriftType.I64:
                return input.ReadSigned();
            case ThriftType.Struct:
                return Read(ref input, depth);
            case ThriftType.List or ThriftType.Set:
                byte header = input.Take(1)[0];
                List<ThriftStruct> items = [];
                for (ulong left = header >> 4 == 15 ? input.ReadVarint() : (ulong)(header >> 4); left > 0; left--)
                {
                    if (ReadValue(ref input, (ThriftType)(header & 15), depth + 1) is ThriftStruct item)
                        items.Add(item);
                }
                return items;
            case ThriftType.True or ThriftType.False or ThriftType.Byte or ThriftType.Double or ThriftType.Binary:
                input.Take(
                    type == ThriftType.Binary ? (long)input.ReadVarint()
                    : type == ThriftType.Double ? 8
                    : 1
                );
                return null;
            default:
                throw new InvalidDataException("a struct of the Parquet file is damaged");
        }
    }

    private object? Find(int field) => fields.Find(each => each.Field == field).Value;
}
