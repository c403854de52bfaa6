using System.Buffers.Binary;
using System.Numerics;
using System.Text;
using System.Text.Json.Nodes;
using Moldau.DataFiles;

namespace Moldau.Tables.Tests.Generated;

/// <summary>Specifies the types of a database's columns. Text, numbers and bytes can be TOAST columns.</summary>
internal enum DatabaseType
{
    Int,
    Long,
    Name,
    Text,
    Numbers,
    Bytes,
    Money,
    Date,
    Time,
    Point,
}

internal sealed record DatabaseColumn(string Name, DatabaseType Type);

/// <summary>Writes keys and events as Debezium does through the converters for Avro and JSON.</summary>
internal sealed class DebeziumWriter(bool isAvro)
{
    private const string Placeholder = "__debezium_unavailable_value";

    private readonly Dictionary<string, int> ids = [];

    public bool IsFlattened { get; init; }

    /// <summary>Gets whether flattened rows have the field <c>__deleted</c>. Otherwise a delete is only a tombstone.</summary>
    public bool MarksDeletes { get; init; }

    /// <summary>Gets or sets <c>schemas.enable</c> of the converter for JSON.</summary>
    public bool HasSchemas { get; set; }

    public bool IsTyped => isAvro || HasSchemas;

    public Func<string, Task<int>>? Register { get; set; }

    public static object PlaceholderOf(DatabaseType type) =>
        type switch
        {
            DatabaseType.Text => Placeholder,
            DatabaseType.Bytes => Encoding.ASCII.GetBytes(Placeholder),
            _ => Placeholder.Select(static letter => (long)letter).ToArray(),
        };

    public static JsonNode? ToJson(DatabaseType type, object? value) =>
        (type == DatabaseType.Money && value is long cents ? Unscaled(cents) : value) switch
        {
            long number => number,
            string text => text,
            byte[] bytes => Convert.ToBase64String(bytes),
            long[] numbers => new JsonArray([.. numbers.Select(static number => (JsonNode)number)]),
            Dictionary<string, object?> point => new JsonObject { ["x"] = (long)point["x"]! },
            _ => null,
        };

    public Task<byte[]> KeyAsync(DatabaseColumn column, long id) => WriteAsync(Struct("Key", [column], new() { [column.Name] = id }));

    public Task<byte[]> ValueAsync(IEnumerable<DatabaseColumn> columns, string op, Dictionary<string, object?>? after, DatabaseSource from)
    {
        if (IsFlattened && !MarksDeletes)
            return WriteAsync(Struct("Value", columns, after));
        if (IsFlattened)
            return WriteAsync(
                Struct(
                    "Value",
                    [.. columns, new("__deleted", DatabaseType.Name)],
                    new(after ?? []) { ["__deleted"] = after is null ? "true" : "false" }
                )
            );
        Dictionary<string, object?> fields = from.Fields;
        Part source = Struct(
            "Source",
            fields.Select(static f => new DatabaseColumn(f.Key, f.Value is long ? DatabaseType.Long : DatabaseType.Name)),
            fields
        );
        return WriteAsync(
            Struct(
                "Envelope",
                [
                    ("before", Struct("Before", columns, null)),
                    ("after", Struct("Value", columns, after)),
                    ("source", source),
                    ("op", Scalar(DatabaseType.Name, op)),
                ],
                isNull: false
            )
        );
    }

    private static byte[] Unscaled(long cents) => new BigInteger(cents).ToByteArray(isBigEndian: true);

    private static byte[] Varint(long value)
    {
        List<byte> bytes = [];
        ulong rest = (ulong)((value << 1) ^ (value >> 63));
        for (; rest >= 0x80; rest >>= 7)
            bytes.Add((byte)(rest | 0x80));
        return [.. bytes, (byte)rest];
    }

    private static Part Scalar(DatabaseType type, object? value)
    {
        (string avro, string connect) = type switch
        {
            DatabaseType.Int => ("'int'", "'type':'int32'"),
            DatabaseType.Long => ("'long'", "'type':'int64'"),
            DatabaseType.Numbers => ("{'type':'array','items':'int'}", "'type':'array','items':{'type':'int32'}"),
            DatabaseType.Bytes => ("'bytes'", "'type':'bytes'"),
            DatabaseType.Money => (
                "{'type':'bytes','logicalType':'decimal','precision':10,'scale':2}",
                "'type':'bytes','name':'org.apache.kafka.connect.data.Decimal','parameters':{'scale':'2','connect.decimal.precision':'10'}"
            ),
            DatabaseType.Date => ("{'type':'int','connect.name':'io.debezium.time.Date'}", "'type':'int32','name':'io.debezium.time.Date'"),
            DatabaseType.Time => (
                "{'type':'long','connect.name':'io.debezium.time.MicroTimestamp'}",
                "'type':'int64','name':'io.debezium.time.MicroTimestamp'"
            ),
            _ => ("'string'", "'type':'string'"),
        };
        byte[] data = (
            type == DatabaseType.Money && value is long cents ? Unscaled(cents)
            : value is string text ? Encoding.UTF8.GetBytes(text)
            : value
        ) switch
        {
            long number => Varint(number),
            byte[] bytes => [.. Varint(bytes.Length), .. bytes],
            long[] { Length: > 0 } numbers => [.. Varint(numbers.Length), .. numbers.SelectMany(Varint), 0],
            _ => [0],
        };
        return new Part(avro, connect, data, ToJson(type, value));
    }

    private static Part Struct(string name, IEnumerable<DatabaseColumn> columns, Dictionary<string, object?>? row) =>
        Struct(name, [.. columns.Select(column => (column.Name, PartOf(name, column, row?.GetValueOrDefault(column.Name))))], row is null);

    private static Part PartOf(string around, DatabaseColumn column, object? value) =>
        column.Type == DatabaseType.Point
            ? Struct($"{around}_{column.Name}", [new DatabaseColumn("x", DatabaseType.Long)], (Dictionary<string, object?>?)value)
            : Scalar(column.Type, value);

    private static Part Struct(string name, (string Name, Part Part)[] fields, bool isNull) =>
        new(
            $"{{'type':'record','name':'{name}','fields':[{string.Join(',', fields.Select(static f => $"{{'name':'{f.Name}','type':['null',{f.Part.Avro}]}}"))}]}}",
            $"'type':'struct','fields':[{string.Join(',', fields.Select(static f => $"{{{f.Part.Connect},'optional':true,'field':'{f.Name}'}}"))}]",
            [.. fields.SelectMany(static f => f.Part.Json is null ? [0] : (byte[])[2, .. f.Part.Data])],
            isNull ? null : new JsonObject(fields.Select(static f => KeyValuePair.Create(f.Name, f.Part.Json)))
        );

    private async Task<byte[]> WriteAsync(Part part)
    {
        if (!isAvro)
            return Encoding.UTF8.GetBytes(
                HasSchemas
                    ? $"{{\"schema\":{{{part.Connect.Replace('\'', '"')}}},\"payload\":{part.Json!.ToJsonString()}}}"
                    : part.Json!.ToJsonString()
            );
        if (!ids.TryGetValue(part.Avro, out int id))
            ids[part.Avro] = id = await Register!(part.Avro.Replace('\'', '"'));
        byte[] framed = [0, 0, 0, 0, 0, .. part.Data];
        BinaryPrimitives.WriteInt32BigEndian(framed.AsSpan(1), id);
        return framed;
    }

    private sealed record Part(string Avro, string Connect, byte[] Data, JsonNode? Json);
}
