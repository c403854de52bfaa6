using System.Text.Json.Nodes;
using Moldau.Client.Consuming;
using Moldau.DataFiles;

namespace Moldau.Tables.Definitions;

/// <summary>Represents what the records of one name in the topic of definitions amount to.</summary>
internal sealed record LedgerEntry(string Name)
{
    /// <summary>Gets the accepted revision; null if the table does not exist.</summary>
    public StoredTable? Table { get; init; }

    public TableChange? LastChange { get; init; }

    public IgnoredChange? Ignored { get; init; }

    /// <summary>Gets the offset of the latest record that was judged.</summary>
    public long Offset { get; init; } = -1;

    /// <summary>Gets the timestamp of that record.</summary>
    public long TimestampMs { get; init; }

    /// <summary>Gets whether the client may not read the proof of a record. Such an entry is never stored.</summary>
    public bool IsProvisional { get; init; }

    /// <exception cref="InvalidDataException">The record is damaged.</exception>
    public static LedgerEntry Parse(string name, ReadOnlySpan<byte> value)
    {
        JsonObject json = JsonAccess.ParseObject(value);
        return new LedgerEntry(name)
        {
            Table = json["table"] is JsonObject table ? StoredTable.Parse(name, table) : null,
            LastChange = json["change"] is { } change
                ? new TableChange(change.Choice<TableChangeKind>("kind"), change.FindText("user"), change.FindTime("time") ?? default)
                : null,
            Ignored = json["ignored"] is { } ignored
                ? new IgnoredChange(name, ignored.Number("offset"), ignored.Text("reason"), ignored.FindTime("noticed") ?? default)
                : null,
            Offset = json.Number("offset"),
            TimestampMs = json.Number("timestamp"),
        };
    }

    /// <summary>Returns whether a record was judged. The timestamp tells one that uses an offset again, as after a restore.</summary>
    public bool Covers(in ConsumedRecord record) => record.Offset <= Offset && record.TimestampMs <= TimestampMs;

    /// <summary>Returns whether this entry covers the records of another one, and a later record.</summary>
    public bool Follows(LedgerEntry other) => Offset > other.Offset && TimestampMs >= other.TimestampMs;

    public byte[] ToBytes() =>
        new JsonObject
        {
            ["table"] = Table?.ToJson(),
            // Earlier releases take an entry without it for damaged.
            ["ownerBasis"] = Table is null ? null : "Unknown",
            ["change"] = LastChange is { } change
                ? new JsonObject
                {
                    ["kind"] = change.Kind.ToString(),
                    ["user"] = change.User,
                    ["time"] = change.Time.ToUnixTimeMilliseconds(),
                }
                : null,
            ["ignored"] = Ignored is { } ignored
                ? new JsonObject
                {
                    ["offset"] = ignored.Offset,
                    ["reason"] = ignored.Reason,
                    ["noticed"] = ignored.Noticed.ToUnixTimeMilliseconds(),
                }
                : null,
            ["offset"] = Offset,
            ["timestamp"] = TimestampMs,
        }.ToUtf8();
}
