using System.Text.Json.Nodes;
using Moldau.DataFiles;
using Moldau.Schemas;

namespace Moldau.Tables.Upserts;

/// <summary>Represents what a table has learned from Debezium's events. It is a part of the checkpoint. Immutable.</summary>
internal sealed record ChangeHistory
{
    private const int TruncationsMax = 64;

    public static ChangeHistory None { get; } = new();

    /// <summary>Gets whether the table's first event had an envelope; null before it.</summary>
    public bool? HasEnvelopes { get; init; }

    /// <summary>Gets the first database table that an event has named.</summary>
    public string? FirstTable { get; init; }

    /// <summary>Gets whether events have named several database tables.</summary>
    public bool IsRouted { get; init; }

    /// <summary>Gets the latest truncation of each database table, the oldest first.</summary>
    public ChangeOrder[] Truncations { get; init; } = [];

    /// <param name="checkpoint">A checkpoint. Those of earlier versions have one truncation, of all rows.</param>
    public static ChangeHistory Parse(JsonObject checkpoint) =>
        checkpoint["events"] is { } json
            ? new()
            {
                HasEnvelopes = json.Member("envelopes") is null ? null : json.Flag("envelopes"),
                FirstTable = json.FindText("table"),
                IsRouted = json.Flag("routed"),
                Truncations = [.. json.Objects("truncations").Select(ChangeOrder.Parse)],
            }
        : checkpoint["truncation"] is { } truncation ? new() { Truncations = [ChangeOrder.Parse(truncation)] }
        : None;

    /// <summary>Returns the history after an event.</summary>
    /// <exception cref="SchemaDataException">The event can be read in both forms, and looks like the one that the table does not have.</exception>
    public ChangeHistory With(EventForm form, ChangeSource? source)
    {
        bool isEnvelope = EnvelopeTest.IsEnvelope(form);
        if (HasEnvelopes == !isEnvelope && form is EventForm.LikelyRow or EventForm.LikelyEnvelope)
            throw new SchemaDataException(
                isEnvelope
                    ? "the table has flattened rows, and this record could be one or an envelope"
                    : "the table has envelopes, and this record could be one or a flattened row"
            );
        return (HasEnvelopes is null ? this with { HasEnvelopes = isEnvelope } : this).With(source?.Table);
    }

    public ChangeHistory With(string? table) =>
        table is null || IsRouted || table == FirstTable ? this
        : FirstTable is null ? this with { FirstTable = table }
        : this with { IsRouted = true };

    public ChangeHistory WithTruncation(ChangeOrder truncation) =>
        IsTruncated(truncation)
            ? this
            : this with
            {
                Truncations =
                [
                    .. Truncations
                        .Where(each => each.Source?.Table != truncation.Source?.Table)
                        .Append(truncation)
                        .TakeLast(TruncationsMax),
                ],
            };

    /// <summary>Returns whether a later truncation of its database table has undone a change, which another partition brings late.</summary>
    public bool IsTruncated(in ChangeOrder change)
    {
        foreach (ref readonly ChangeOrder truncation in Truncations.AsSpan())
        {
            if ((truncation.Source?.Table is not { } table || table == change.Source?.Table) && change.Precedes(truncation))
                return true;
        }
        return false;
    }

    public JsonObject? ToJson() =>
        this == None
            ? null
            : new()
            {
                ["envelopes"] = HasEnvelopes,
                ["table"] = FirstTable,
                ["routed"] = IsRouted,
                ["truncations"] = Truncations.Select(static each => each.ToJson()).ToJsonArray(),
            };
}
