using Moldau.Client.Schemas;
using Moldau.Operations.Records;
using Moldau.Operations.Registries;
using Moldau.Protocol.Batches;
using Moldau.Web.Markup;
using Moldau.Web.Schemas;

namespace Moldau.Web.Records;

/// <summary>Decodes keys and values for one request: with the schemas that they name, or as the reader has chosen.</summary>
internal sealed class RecordDeserializer(ConsoleSchemas schemas)
{
    /// <summary>The fields of an address that choose the deserializers.</summary>
    public const string KeyField = "key-as",
        ValueField = "value-as";

    /// <summary>How much the page of a record decodes of a key or value.</summary>
    public const int ShownBytesMax = 8 * 1024 * 1024;

    private const int ListedBytesMax = 1024 * 1024;

    private const string LatestSchema = "schema";

    // Null for the schema that the data names.
    private Func<NullableBytes, DecodedPart>? key,
        value;

    /// <summary>Gets whether data that names no schema stays as it is, so that it can be searched without decoding it.</summary>
    public bool IsAutomatic => key is null && value is null;

    /// <summary>
    /// Gets a sentence about the first key or value of a list that a chosen deserializer could not read; null if there is none.
    /// </summary>
    public string? Failure { get; private set; }

    /// <summary>Returns the deserializers that a request has chosen for a topic.</summary>
    /// <exception cref="PageException">One does not exist, or needs a schema that the topic lacks.</exception>
    public static async Task<RecordDeserializer> OfAsync(PageRequest page, string topic) =>
        new(page.Schemas)
        {
            key = await FindAsync(page, KeyField, $"{topic}-key"),
            value = await FindAsync(page, ValueField, $"{topic}-value"),
        };

    /// <summary>Writes the fields for a form.</summary>
    public static void WriteFields(Html html, PageRequest page)
    {
        foreach ((string field, string label) in new[] { (KeyField, "Key deserializer"), (ValueField, "Value deserializer") })
        {
            html.Write($"<label>{label} <select name=\"{field}\"{html.ValidityOf(field)}><option value=\"\">automatic</option>");
            foreach (
                (string name, string title) in PlainFormats
                    .All.Select(static each => (each.Key, each.Value.Title))
                    .Append((LatestSchema, "schema, without id"))
            )
                html.Write($"<option value=\"{name}\"{new Flag("selected", page[field] == name)}>{title}</option>");
            html.Write($"</select>{html.MistakeIn(field)}</label>");
        }
    }

    /// <summary>Returns the end of an address with the choices of a query.</summary>
    public static string ChoicesIn(FormFields? query) =>
        string.Concat(
            from field in (string[])[KeyField, ValueField]
            where query?[field].Length > 0
            select $"&{field}={Uri.EscapeDataString(query![field])}"
        );

    /// <summary>Returns whether the reader has chosen the deserializer of keys or of values.</summary>
    public bool IsChosen(bool isKey) => (isKey ? key : value) is not null;

    /// <inheritdoc cref="ConsoleSchemas.OnFetched"/>
    public void OnFetched() => schemas.OnFetched();

    /// <summary>Returns a record for a list. What cannot be decoded stays as it is.</summary>
    public async ValueTask<PrintedRecord> DecodeAsync(PrintedRecord record)
    {
        DecodedPart ownKey = await DecodeAsync(record, isKey: true, ListedBytesMax),
            ownValue = await DecodeAsync(record, isKey: false, ListedBytesMax);
        return record with { Key = ownKey.Text, HasJsonKey = ownKey.IsJson, Value = ownValue.Text, HasJsonValue = ownValue.IsJson };
    }

    /// <summary>Decodes the key or value of a record, unless it has more bytes than a limit.</summary>
    public ValueTask<DecodedPart> DecodeAsync(in PrintedRecord record, bool isKey, int bytesMax)
    {
        NullableBytes data = isKey ? record.Key : record.Value;
        if ((isKey ? key : value) is not { } decode || !data.HasValue)
            return schemas.DecodeAsync(record.Partition.Topic, data, record.Headers, isKey, bytesMax);
        DecodedPart decoded = data.Length > bytesMax ? new DecodedPart(data, Problem: "it is too large") : decode(data);
        if (decoded.Problem is not null)
            Failure ??=
                $"The {(isKey ? "key" : "value")} at offset {record.Offset} of {record.Partition} is not decoded: "
                + $"{decoded.Problem.TrimEnd('.')}.";
        return new(decoded);
    }

    private static async Task<Func<NullableBytes, DecodedPart>?> FindAsync(PageRequest page, string field, string subject)
    {
        string name = page[field];
        if (name.Length == 0)
            return null;
        if (PlainFormats.All.TryGetValue(name, out (string, Func<NullableBytes, DecodedPart> Decode) format))
            return format.Decode;
        if (name != LatestSchema)
            throw PageRequest.Mistake(
                field,
                $"{field} has to be one of {string.Join(", ", PlainFormats.All.Keys)} or {LatestSchema}, not '{name}'."
            );
        RegisteredSchema schema = (await page.Schemas.FindLatestAsync(subject))[0]
            ?? throw PageRequest.Mistake(
                field,
                $"There is no subject '{subject}', with whose latest schema data without an id is decoded.",
                404
            );
        return data => page.Schemas.Decode(schema, data);
    }
}
