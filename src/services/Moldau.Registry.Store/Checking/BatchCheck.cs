using Moldau.Protocol.Batches;

namespace Moldau.Registry.Store.Checking;

/// <summary>Checks the keys and values of one batch against the registry.</summary>
internal sealed class BatchCheck(SchemaView view, string topic, SchemaValidation validation, bool isFinal) : IRecordCheck
{
    private readonly PartCheck? keys = PartCheck.Of(view, topic, "key", validation.Keys, validation.Depth);
    private readonly PartCheck? values = PartCheck.Of(view, topic, "value", validation.Values, validation.Depth);

    /// <inheritdoc/>
    public bool IsFinal => isFinal;

    /// <inheritdoc/>
    public string? Objection(in CheckedRecord record)
    {
        if (keys is not null && record.TryGetKey(out ReadOnlySpan<byte> key))
        {
            bool isInHeader = record.TryGetHeader("__key_schema_id"u8, out ReadOnlySpan<byte> header);
            if (keys.Objection(key, isInHeader ? header : key, isInHeader) is { } reason)
                return reason;
        }

        if (values is null || !record.TryGetValue(out ReadOnlySpan<byte> value))
            return null;
        return record.TryGetHeader("__value_schema_id"u8, out ReadOnlySpan<byte> id)
            ? values.Objection(value, id, isInHeader: true)
            : values.Objection(value, value, isInHeader: false);
    }
}
