using System.Text;
using System.Text.Json.Nodes;
using Moldau.Client.Consuming;
using Moldau.DataFiles;

namespace Moldau.Tables.Upserts;

/// <summary>Represents where a change was made.</summary>
/// <param name="Table">The connector's name, the database, the schema and the table, joined by dots; null if the event names no table.</param>
/// <param name="Log">The connector's name and, after a slash, MySQL's server; null if the event names neither.</param>
internal sealed record ChangeSource(string? Table, string? Log)
{
    public byte[]? Utf8Table { get; } = Table is null ? null : Encoding.UTF8.GetBytes(Table);

    public byte[]? Utf8Log { get; } = Log is null ? null : Encoding.UTF8.GetBytes(Log);

    /// <summary>Returns the source with some names, which is the previous one if they are the same.</summary>
    public static ChangeSource? Of(ReadOnlySpan<byte> table, ReadOnlySpan<byte> log, ChangeSource? previous) =>
        table.IsEmpty && log.IsEmpty ? null
        : previous is not null && table.SequenceEqual(previous.Utf8Table) && log.SequenceEqual(previous.Utf8Log) ? previous
        : new(table.IsEmpty ? null : Encoding.UTF8.GetString(table), log.IsEmpty ? null : Encoding.UTF8.GetString(log));

    /// <summary>Returns whether positions can be of one log. A snapshot of MySQL names no server.</summary>
    public static bool SharesLog(string? one, string? other) =>
        one is null
        || other is null
        || one == other
        || one.StartsWith(other + "/", StringComparison.Ordinal)
        || other.StartsWith(one + "/", StringComparison.Ordinal);
}

/// <summary>Represents the place of a record in its topic and, for an event of Debezium, in its database. Times are microseconds.</summary>
internal readonly record struct ChangeOrder(long Partition, long Offset, long? Time)
{
    public long? SourceTime { get; init; }

    public long? SourcePosition { get; init; }

    /// <summary>Gets the order among the changes at one <see cref="SourcePosition"/>.</summary>
    public long? SourceStep { get; init; }

    public ChangeSource? Source { get; init; }

    // The limit is beyond the year 200,000, and keeps the hour within 32 bits.
    public static ChangeOrder Of(in ConsumedRecord record) =>
        new(
            record.Partition.Partition,
            record.Offset,
            record.TimestampMs is >= 0 and < int.MaxValue * 3_600_000L ? record.TimestampMs * 1000 : null
        );

    public static ChangeOrder Parse(JsonNode json) =>
        new(json.Number("partition"), json.Number("offset"), json.FindNumber("time"))
        {
            SourceTime = json.FindNumber("sourceTime"),
            SourcePosition = json.FindNumber("sourcePosition"),
            SourceStep = json.FindNumber("sourceStep"),
            Source = new(json.FindText("sourceTable"), json.FindText("sourceLog")),
        };

    /// <summary>
    /// Returns whether this change is earlier than another one. In one partition the offset decides. Across partitions the position within
    /// one log does, then the time in the database, then the record's timestamp. Both times together overrule the position, which starts
    /// again after a restore.
    /// </summary>
    /// <param name="offsetsRepeat">Whether the two can be of different logs, after an unclean election or a new topic.</param>
    public bool Precedes(in ChangeOrder other, bool offsetsRepeat = false)
    {
        bool isSamePartition = Partition == other.Partition;
        if (isSamePartition && !offsetsRepeat)
            return Offset < other.Offset;
        (int position, int changed, int produced) = (
            ComparePositions(other) ?? 0,
            Compare(SourceTime, other.SourceTime),
            Compare(Time, other.Time)
        );
        int order =
            position != 0 && !(changed == -position && produced == -position) ? position
            : changed != 0 ? changed
            : produced;
        return order < 0 || (order == 0 && isSamePartition && Offset < other.Offset);
    }

    /// <summary>Returns whether the database tells the order of two changes, so that it does not rest on the clocks of producers.</summary>
    public bool IsOrderedBySource(in ChangeOrder other) =>
        ComparePositions(other) is not null || Compare(SourceTime, other.SourceTime) != 0;

    public JsonObject ToJson() =>
        new()
        {
            ["partition"] = Partition,
            ["offset"] = Offset,
            ["time"] = Time,
            ["sourceTime"] = SourceTime,
            ["sourcePosition"] = SourcePosition,
            ["sourceStep"] = SourceStep,
            ["sourceTable"] = Source?.Table,
            ["sourceLog"] = Source?.Log,
        };

    private static int Compare(long? one, long? other) => one is null || other is null ? 0 : Math.Sign(one.Value.CompareTo(other.Value));

    private int? ComparePositions(in ChangeOrder other) =>
        SourcePosition is null || other.SourcePosition is null || !ChangeSource.SharesLog(Source?.Log, other.Source?.Log) ? null
        : SourcePosition == other.SourcePosition ? Compare(SourceStep, other.SourceStep)
        : Compare(SourcePosition, other.SourcePosition);
}
