using System.Buffers;
using System.Globalization;
using System.Text;
using Moldau.Connect.Converters;
using Moldau.Connect.Java;

namespace Moldau.Connect.Sinks.Elasticsearch;

/// <summary>Represents the lines of a bulk request for one record.</summary>
/// <param name="IsVersioned">Whether a conflict means that the index already has this record or a later one.</param>
internal sealed record BulkAction(SinkRecord Record, string Index, byte[] Lines, bool IsVersioned);

/// <summary>Translates records into the actions of bulk requests.</summary>
internal sealed class Documents(SearchSettings settings, Mappings mappings)
{
    private const int IdBytesMax = 512;
    private const int IndexLengthMax = 255;

    private static readonly SearchValues<char> Forbidden = SearchValues.Create("\\/*?\"<>| ,#:");

    private readonly JsonOutput json = new();

    /// <exception cref="DataException">The record cannot become a document.</exception>
    /// <exception cref="MismatchException">No record like it can.</exception>
    public BulkAction ActionOf(SinkRecord record)
    {
        const string NoDocument = "a document must be a struct or a map; for JSON, use JsonConverter instead of StringConverter";
        if (record.Value is not (null or Struct or IReadOnlyDictionary<object, object?>))
            throw record.ValueSchema is null ? new DataException(NoDocument) : new MismatchException(record, NoDocument);
        string index = IndexOf(record);
        bool isVersioned = settings.IsVersioned(record.Topic);
        json.Clear();
        json.Raw(
            (record.Value, settings.IsUpsert) switch
            {
                (null, _) => """{"delete":{"""u8,
                (_, true) => """{"update":{"retry_on_conflict":5"""u8,
                _ => """{"index":{"""u8,
            }
        );
        Member("_index", index);
        Member("_id", IdOf(record));
        if (isVersioned)
        {
            Member("version", record.Offset);
            Member("version_type", "external");
        }
        json.Raw("}}\n"u8);
        if (record.Value is not null)
        {
            json.Raw(settings.IsUpsert ? """{"doc_as_upsert":true,"doc":"""u8 : ""u8);
            WriteDocument(record);
            json.Raw(settings.IsUpsert ? "}\n"u8 : "\n"u8);
        }
        return new(record, index, json.Written.ToArray(), isVersioned);
    }

    // The name that Confluent's sink gives the index of a topic.
    private static string IndexOf(SinkRecord record)
    {
        string index = record.Topic.ToLowerInvariant()[..Math.Min(record.Topic.Length, IndexLengthMax)];
        index = index is ['-' or '_', ..] ? index[1..] : index;
        if (index is [] or ['-' or '_' or '+', ..] || index.AsSpan().ContainsAny(Forbidden))
            throw new MismatchException(
                record,
                $"the topic '{record.Topic}' cannot name an index: rename it with the transformation RegexRouter"
            );
        return index is "." or ".." ? index.Replace(".", "dot", StringComparison.Ordinal) : index;
    }

    private string IdOf(SinkRecord record)
    {
        if (settings.IgnoresKey(record.Topic))
            return string.Create(CultureInfo.InvariantCulture, $"{record.Origin.Topic}+{record.Origin.Partition}+{record.Offset}");
        if (record.Key is null)
            throw new DataException("the record has no key to be its id: set key.ignore=true");
        if (record.Key is not (string or sbyte or short or int or long))
        {
            throw new MismatchException(
                record,
                "the key must be a string or an integer: take one of its fields with the transformation ExtractField$Key, or set key.ignore=true"
            );
        }
        string id = JavaText.Of(record.Key);
        return Encoding.UTF8.GetByteCount(id) is > 0 and <= IdBytesMax
            ? id
            : throw new DataException($"the key cannot be an id, which has 1 to {IdBytesMax} bytes");
    }

    private void WriteDocument(SinkRecord record)
    {
        if (record.Value is Struct content)
            Enclose("{}", content.Schema.Fields, field => Column(record, field.Name, content.Values[field.Index], field.Schema));
        else if (
            record.Value is IReadOnlyDictionary<object, object?> map
            && (record.ValueSchema is null || mappings.IsObject(record.ValueSchema))
        )
            Enclose("{}", map, entry => Column(record, JavaText.Of(entry.Key), entry.Value, record.ValueSchema?.ValueSchema));
        else
            Write(record.ValueSchema, record.Value);
    }

    // An upsert leaves out a value that has not changed. A document that is an event, with the id of its offset, replaces nothing.
    private void Column(SinkRecord record, string name, object? value, Schema? schema)
    {
        if (!settings.Unavailable.Matches(value) || settings.IgnoresKey(record.Topic))
        {
            Member(name, value, schema);
        }
        else if (!settings.IsUpsert)
        {
            throw new MismatchException(
                record,
                $"its field '{name}' has a placeholder for an unchanged value, which would replace that value. "
                    + $"Set write.method=upsert, which keeps it. {UnavailableValue.Remedy}"
            );
        }
    }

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
            case IReadOnlyDictionary<object, object?> map when schema is null || mappings.IsObject(schema):
                Enclose("{}", map, entry => Member(JavaText.Of(entry.Key), entry.Value, schema?.ValueSchema));
                break;
            case IReadOnlyDictionary<object, object?> map:
                Schema pair = Mappings.EntryOf(schema);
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
}
