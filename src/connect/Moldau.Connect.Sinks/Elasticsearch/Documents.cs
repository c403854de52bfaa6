using System.Buffers;
using System.Globalization;
using System.Text;
using Moldau.Connect.Converters;
using Moldau.Connect.Java;

namespace Moldau.Connect.Sinks.Elasticsearch;

/// <summary>Represents the lines of a bulk request for one record.</summary>
/// <param name="IsVersioned">Whether a conflict means that the index already has this record or a later one.</param>
internal sealed record BulkAction(SinkRecord Record, string Index, byte[] Lines, bool IsVersioned);

/// <summary>Translates records into the actions of bulk requests, and schemas into mappings.</summary>
internal sealed class Documents(ConnectConfig config)
{
    private const int IdBytesMax = 512,
        IndexLengthMax = 255;

    private static readonly SearchValues<char> Forbidden = SearchValues.Create("\\/*?\"<>| ,#:");

    private readonly JsonOutput json = new();
    private readonly bool isUpsert = config.GetString("write.method") == "upsert";
    private readonly bool hasCompactMaps = config.GetBoolean("compact.map.entries");

    /// <summary>Returns the name that Confluent's sink gives the index of a topic.</summary>
    public static string IndexOf(string topic)
    {
        string index = topic.ToLowerInvariant()[..Math.Min(topic.Length, IndexLengthMax)];
        index = index is ['-' or '_', ..] ? index[1..] : index;
        return index is "." or ".." ? index.Replace(".", "dot", StringComparison.Ordinal)
            : index is [] or ['-' or '_' or '+', ..] || index.AsSpan().ContainsAny(Forbidden)
                ? throw new DataException($"the topic '{topic}' cannot name an index")
            : index;
    }

    public bool IgnoresKey(SinkRecord record) =>
        config.GetBoolean("key.ignore") || config.GetList("topic.key.ignore").Contains(record.Topic);

    /// <exception cref="DataException">The record cannot become a document.</exception>
    public BulkAction ActionOf(SinkRecord record)
    {
        if (record.Value is not (null or Struct or IReadOnlyDictionary<object, object?>))
            throw new DataException("a document must be a struct or a map; for JSON, use JsonConverter instead of StringConverter");
        (string index, bool ignoresKey) = (IndexOf(record.Topic), IgnoresKey(record));
        bool isVersioned = !isUpsert && !ignoresKey;
        json.Clear();
        json.Raw(
            record.Value is null ? """{"delete":{"""u8
            : isUpsert ? """{"update":{"retry_on_conflict":5"""u8
            : """{"index":{"""u8
        );
        Member("_index", index);
        Member(
            "_id",
            ignoresKey
                ? string.Create(CultureInfo.InvariantCulture, $"{record.Origin.Topic}+{record.Origin.Partition}+{record.Offset}")
                : IdOf(record.Key)
        );
        if (isVersioned)
        {
            Member("version", record.Offset);
            Member("version_type", "external");
        }
        json.Raw("}}\n"u8);
        if (record.Value is not null)
        {
            json.Raw(isUpsert ? """{"doc_as_upsert":true,"doc":"""u8 : ""u8);
            Write(record.ValueSchema, record.Value);
            json.Raw(isUpsert ? "}\n"u8 : "\n"u8);
        }
        return new(record, index, json.Written.ToArray(), isVersioned);
    }

    public byte[] MappingOf(Schema schema)
    {
        json.Clear();
        Write(null, Mapping(schema));
        return json.Written.ToArray();
    }

    private static string IdOf(object? key) =>
        key is string or sbyte or short or int or long && JavaText.Of(key) is var id
            ? (
                Encoding.UTF8.GetByteCount(id) is > 0 and <= IdBytesMax
                    ? id
                    : throw new DataException($"the key cannot be an id, which has 1 to {IdBytesMax} bytes")
            )
            : throw new DataException(
                "the key must be a string or an integer: take one of its fields with the transformation ExtractField$Key, or set key.ignore=true"
            );

    private void Member(string name, object? value, Schema? schema = null)
    {
        json.Name(name);
        Write(schema, value);
    }

    // Times are milliseconds since 1970, which is what a field of the type date takes a number for.
    private void Write(Schema? schema, object? value)
    {
        switch (value ?? (schema is { IsOptional: false } ? schema.DefaultValue : null))
        {
            case Instant instant:
                json.Integer(instant.UnixMs);
                break;
            case BigDecimal number:
                json.Raw(number.ToPlainString());
                break;
            case Struct content:
                Enclose("{}", content.Schema.Fields, field => Member(field.Name, content.Values[field.Index], field.Schema));
                break;
            case IReadOnlyList<object?> elements:
                Enclose("[]", elements, element => Element(() => Write(schema?.ValueSchema, element)));
                break;
            case IReadOnlyDictionary<object, object?> map when schema is null || IsObject(schema):
                Enclose("{}", map, entry => Member(JavaText.Of(entry.Key), entry.Value, schema?.ValueSchema));
                break;
            case IReadOnlyDictionary<object, object?> map:
                Schema pair = EntryOf(schema);
                Write(null, map.Select(entry => new Struct(pair, [entry.Key, entry.Value])).ToArray());
                break;
            case var plain:
                new JsonValueWriter(json, hasNumericDecimals: true, replacesNull: false).WriteValue(null, plain);
                break;
        }
    }

    private void Element(Action write)
    {
        json.Separate();
        write();
    }

    private void Enclose<T>(string brackets, IEnumerable<T> items, Action<T> write)
    {
        json.Raw(brackets[0]);
        foreach (T item in items)
            write(item);
        json.Raw(brackets[1]);
    }

    private bool IsObject(Schema map) => hasCompactMaps && map.KeySchema!.Type == DataType.String;

    private static Schema EntryOf(Schema map) => Schema.Struct(("key", map.KeySchema!), ("value", map.ValueSchema!));

    private Dictionary<object, object?> Mapping(Schema schema) =>
        schema switch
        {
            { Logical: LogicalType.Decimal } => Typed("double"),
            { Logical: not LogicalType.None } => Typed("date"),
            { Type: DataType.Array } => Mapping(schema.ValueSchema!),
            { Type: DataType.Map } => IsObject(schema)
                ? new() { ["properties"] = new Dictionary<object, object?>() }
                : Mapping(EntryOf(schema)),
            { Type: DataType.Struct } => new()
            {
                ["properties"] = schema.Fields.ToDictionary(static object (field) => field.Name, object? (field) => Mapping(field.Schema)),
            },
            { Type: DataType.String } => new()
            {
                ["type"] = "text",
                ["fields"] = new Dictionary<object, object?>
                {
                    ["keyword"] = new Dictionary<object, object?> { ["type"] = "keyword", ["ignore_above"] = 256 },
                },
            },
            _ => Typed(
                schema.Type switch
                {
                    DataType.Int8 => "byte",
                    DataType.Int16 => "short",
                    DataType.Int32 => "integer",
                    DataType.Int64 => "long",
                    DataType.Bytes => "binary",
                    _ => JsonValueWriter.TypeNames[(int)schema.Type],
                }
            ),
        };

    private static Dictionary<object, object?> Typed(string type) => new() { ["type"] = type };
}
