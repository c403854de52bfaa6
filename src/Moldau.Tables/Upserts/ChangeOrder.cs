using System.Text.Json.Nodes;
using Moldau.Client.Consuming;
using Moldau.Tables.Columns;
using Moldau.Tables.Iceberg;
using Moldau.Tables.Writing;

namespace Moldau.Tables.Upserts;

/// <summary>Represents the place of a record in its topic and, for an event of Debezium, in its database. Times are microseconds.</summary>
internal readonly record struct ChangeOrder(long Partition, long Offset, long? Time, long? SourceTime = null, long? SourcePosition = null)
{
    private static readonly string[] Sources =
    [
        RowLayout.PartitionColumn,
        RowLayout.OffsetColumn,
        RowLayout.TimeColumn,
        RowLayout.SourceTimeColumn,
        RowLayout.SourcePositionColumn,
    ];

    // The limit is beyond the year 200,000, and keeps the hour within 32 bits.
    public static ChangeOrder Of(in ConsumedRecord record) =>
        new(
            record.Partition.Partition,
            record.Offset,
            record.TimestampMs is >= 0 and < int.MaxValue * 3_600_000L ? record.TimestampMs * 1000 : null
        );

    public static bool IsColumn(IcebergField field) => Sources.Contains(field.Source);

    /// <summary>Returns a function that reads the order of a row.</summary>
    public static Func<int, ChangeOrder> ReaderOf(Column root)
    {
        Column?[] columns = Array.ConvertAll(Sources, root.FindSource);
        return row =>
            new(
                columns[0]!.NumberAt(row) ?? -1,
                columns[1]!.NumberAt(row) ?? -1,
                columns[2]!.NumberAt(row),
                columns[3]?.NumberAt(row),
                columns[4]?.NumberAt(row)
            );
    }

    public static ChangeOrder Parse(JsonNode json) =>
        new(
            json.Number("partition"),
            json.Number("offset"),
            json.FindNumber("time"),
            json.FindNumber("sourceTime"),
            json.FindNumber("sourcePosition")
        );

    /// <summary>
    /// Returns whether this change is known to be earlier than another one. Across partitions the time in the database decides before the
    /// position, which starts again after a restore.
    /// </summary>
    /// <param name="offsetsRepeat">Whether the two can be of different logs, after an unclean election or a new topic.</param>
    public bool Precedes(ChangeOrder other, bool offsetsRepeat = false)
    {
        bool isSamePartition = Partition == other.Partition;
        if (isSamePartition && !offsetsRepeat)
            return Offset < other.Offset;
        return Compare(SourceTime, other.SourceTime)
            ?? Compare(SourcePosition, other.SourcePosition)
            ?? Compare(Time, other.Time)
            ?? (isSamePartition && Offset < other.Offset);

        static bool? Compare(long? one, long? other) => one is null || other is null || one == other ? null : one < other;
    }

    public JsonObject ToJson() =>
        new()
        {
            ["partition"] = Partition,
            ["offset"] = Offset,
            ["time"] = Time,
            ["sourceTime"] = SourceTime,
            ["sourcePosition"] = SourcePosition,
        };
}
