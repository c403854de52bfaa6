using System.Buffers;
using System.Globalization;
using System.Text;
using Moldau.Connect.Converters;
using Moldau.Connect.Java;

namespace Moldau.Connect.Sinks.Elasticsearch;

/// <summary>Represents what a bulk request does for one record.</summary>
/// <param name="IsVersioned">Whether a conflict means that the index already has this record or a later one.</param>
internal sealed record BulkAction(SinkRecord Record, string Index, string Id, bool IsVersioned)
{
    public byte[] Lines { get; init; } = [];
}

/// <summary>Translates records into the actions of bulk requests.</summary>
internal sealed class Documents(SearchSettings settings, Mappings mappings)
{
    private const int IdBytesMax = 512;
    private const int IndexLengthMax = 255;

    private static readonly SearchValues<char> Forbidden = SearchValues.Create("\\/*?\"<>| ,#:");

    private readonly JsonOutput json = new();

    /// <summary>Returns the action for a record, without its lines.</summary>
    /// <exception cref="DataException">The record cannot become a document.</exception>
    /// <exception cref="MismatchException">No record like it can.</exception>
    public BulkAction ActionOf(SinkRecord record)
    {
        const string NoDocument = "a document must be a struct or a map; for JSON, use JsonConverter instead of StringConverter";
        if (record.Value is not (null or Struct or IReadOnlyDictionary<object, object?>))
            throw record.ValueSchema is null ? new DataException(NoDocument) : new MismatchException(record, NoDocument);
        return new(record, IndexOf(record), IdOf(record), settings.IsVersioned(record.Topic));
    }

    /// <param name="mapping">The mapping of the index; null if it was not read.</param>
    /// <exception cref="DataException">A value cannot be written.</exception>
    /// <exception cref="MismatchException">The index would lose or change a value.</exception>
    public byte[] LinesOf(BulkAction action, MappedField? mapping)
    {
        SinkRecord record = action.Record;
        json.Clear();
        json.Raw(
            (record.Value, settings.IsUpsert) switch
            {
                (null, _) => """{"delete":{"""u8,
                (_, true) => """{"update":{"retry_on_conflict":5"""u8,
                _ => """{"index":{"""u8,
            }
        );
        json.Name("_index");
        json.String(action.Index);
        json.Name("_id");
        json.String(action.Id);
        if (action.IsVersioned)
        {
            json.Raw(""","version_type":"external","version":"""u8);
            json.Integer(record.Offset);
        }
        json.Raw("}}\n"u8);
        if (record.Value is not null)
        {
            json.Raw(settings.IsUpsert ? """{"doc_as_upsert":true,"doc":"""u8 : ""u8);
            new DocumentWriter(json, settings, mappings, action).Write(mapping);
            json.Raw(settings.IsUpsert ? "}\n"u8 : "\n"u8);
        }
        return json.Written.ToArray();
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
}
