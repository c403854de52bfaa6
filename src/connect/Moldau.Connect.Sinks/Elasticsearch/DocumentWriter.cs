using Moldau.Connect.Converters;
using Moldau.Connect.Java;

namespace Moldau.Connect.Sinks.Elasticsearch;

/// <summary>Writes the value of one record as JSON, and checks each part against the field of the index that gets it.</summary>
internal sealed class DocumentWriter(JsonOutput json, SearchSettings settings, Mappings mappings, BulkAction action)
{
    private readonly JsonValueWriter plain = new(json, hasNumericDecimals: true, replacesNull: false);

    /// <exception cref="DataException">A value cannot be written.</exception>
    /// <exception cref="MismatchException">The index would lose or change a value.</exception>
    public void Write(MappedField? mapping)
    {
        SinkRecord record = action.Record;
        if (MembersOf(record.ValueSchema, record.Value) is { } members)
            WriteObject(members.Where(IsAvailable), mapping);
        else
            Write(record.ValueSchema, record.Value, mapping);
    }

    // Returns null for a value that does not become an object.
    private IEnumerable<Member>? MembersOf(Schema? schema, object? value) =>
        value switch
        {
            Struct content => content.Schema.Fields.Select(field => new Member(field.Name, field.Schema, content.Values[field.Index])),
            IReadOnlyDictionary<object, object?> map when schema is null || mappings.IsObject(schema) => map.Select(entry => new Member(
                JavaText.Of(entry.Key),
                schema?.ValueSchema,
                entry.Value
            )),
            _ => null,
        };

    // An upsert leaves out a value that has not changed. A document that is an event, with the id of its offset, replaces nothing.
    private bool IsAvailable(Member column)
    {
        if (!settings.Unavailable.Matches(column.Value) || settings.IgnoresKey(action.Record.Topic))
            return true;
        if (settings.IsUpsert)
            return false;
        throw new MismatchException(
            action.Record,
            $"its field '{column.Name}' has a placeholder for an unchanged value, which would replace that value. "
                + $"Set write.method=upsert, which keeps it. {UnavailableValue.Remedy}"
        );
    }

    // Times are milliseconds since 1970, which is what a field of the type date takes a number for.
    private void Write(Schema? schema, object? value, MappedField? field)
    {
        value ??= schema is { IsOptional: false } ? schema.DefaultValue : null;
        // An index that has the parts of such a decimal as an object keeps getting them.
        if (value is Struct parts && field is not { IsObject: true } && VariableDecimal.Of(parts) is { } exact)
            value = exact;
        if (schema is not null && value is not null && field?.EffectOn(schema, value) is { } effect && !settings.IsLossy(field.Path))
            throw Changed(schema, field, effect);
        switch (value)
        {
            case Instant instant:
                json.Integer(instant.UnixMs);
                break;
            case BigDecimal number:
                json.Raw(number.ToPlainString());
                break;
            case IReadOnlyList<object?> elements:
                WriteArray(schema?.ValueSchema, elements, field);
                break;
            case { } when MembersOf(schema, value) is { } members:
                WriteObject(members, field);
                break;
            case IReadOnlyDictionary<object, object?> map:
                Schema pair = Mappings.EntryOf(schema!);
                WriteArray(pair, map.Select(entry => new Struct(pair, [entry.Key, entry.Value])), field);
                break;
            default:
                plain.WriteValue(null, value);
                break;
        }
    }

    private void WriteObject(IEnumerable<Member> members, MappedField? field)
    {
        json.Raw('{');
        foreach (Member member in members)
        {
            json.Name(member.Name);
            Write(member.Schema, member.Value, field?.Find(member.Name));
        }
        json.Raw('}');
    }

    private void WriteArray(Schema? schema, IEnumerable<object?> elements, MappedField? field)
    {
        json.Raw('[');
        foreach (object? element in elements)
        {
            json.Separate();
            Write(schema, element, field);
        }
        json.Raw(']');
    }

    private MismatchException Changed(Schema schema, MappedField field, string effect) =>
        new(
            action.Record,
            $"the field '{field.Path}' is of the type {schema}, and the index {action.Index}, where it has the type {field.Type}, would "
                + $"{effect}. Reindex into an index with another type, rename the field with the transformation ReplaceField, or accept "
                + $"that with {SearchSettings.LossyKey}={field.Path}"
        );

    private readonly record struct Member(string Name, Schema? Schema, object? Value);
}
