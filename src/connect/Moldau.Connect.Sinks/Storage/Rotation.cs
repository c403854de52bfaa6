using Moldau.Connect.Java;

namespace Moldau.Connect.Sinks.Storage;

/// <summary>Represents the open files of one Kafka partition, which share a schema and are written together.</summary>
/// <param name="FirstOffset">The offset of their first record.</param>
/// <param name="FirstTimeMs">The time of that record.</param>
/// <param name="OpenedMs">When it arrived.</param>
internal sealed record OpenPartition(long FirstOffset, Schema? Schema, long FirstTimeMs, long OpenedMs)
{
    public OrderedDictionary<FilePlace, OpenFile> Files { get; } = [];

    /// <summary>Gets or sets the records from the first one for which the task could open no further file.</summary>
    public OpenFile? Backlog { get; set; }

    public int Count { get; set; }
}

/// <summary>Decides when the open files of a partition end.</summary>
internal sealed class Rotation(ConnectConfig config, Partitioner partitioner)
{
    private const long MsPerDay = 86_400_000;

    private readonly int recordsMax = config.GetInt("flush.size");
    private readonly long intervalMs = config.GetLong("rotate.interval.ms");
    private readonly long scheduleMs = config.GetLong("rotate.schedule.interval.ms");
    private readonly bool fillsFields = config.GetString("schema.compatibility") is "BACKWARD" or "FULL";

    public bool NeedsTime => intervalMs > 0 || partitioner.NeedsTime;

    public bool IsFull(int records) => records >= recordsMax;

    public bool EndsBefore(OpenPartition open, Schema? schema, long timeMs) => schema != open.Schema || HasElapsed(open, timeMs);

    /// <summary>Returns whether the clock ends the files, without a further record.</summary>
    public bool IsDue(OpenPartition open, long nowMs) =>
        (partitioner.UsesClock && HasElapsed(open, nowMs)) || (scheduleMs > 0 && PeriodOf(nowMs) != PeriodOf(open.OpenedMs));

    /// <summary>
    /// Returns an older record with the schema of the open files, if it only lacks optional fields, and otherwise null. Producers of two versions
    /// would otherwise begin a file with each record. No value is dropped for it.
    /// </summary>
    public SchemaAndValue? Fit(OpenPartition? open, SinkRecord record, long timeMs)
    {
        if (
            !fillsFields
            || open?.Schema is not { } newer
            || newer == record.ValueSchema
            || record.Value is not Struct older
            || HasElapsed(open, timeMs)
        )
            return null;
        bool fits =
            older.Schema.Fields.All(field => newer.Field(field.Name)?.Schema == field.Schema)
            && newer.Fields.All(field =>
                older.Schema.Field(field.Name) is not null || field.Schema is { IsOptional: true } or { DefaultValue: not null }
            );
        return fits && newer.Type == DataType.Struct
            ? new(
                newer,
                new Struct(
                    newer,
                    [
                        .. newer.Fields.Select(field =>
                            older.Schema.Field(field.Name) is { } own ? older.Values[own.Index] : field.Schema.DefaultValue
                        ),
                    ]
                )
            )
            : null;
    }

    private bool HasElapsed(OpenPartition open, long timeMs) => intervalMs > 0 && (Int128)timeMs - open.FirstTimeMs >= intervalMs;

    private (long Day, long Period) PeriodOf(long timeMs) =>
        JavaCalendar.Divide(partitioner.LocalMs(timeMs), MsPerDay) is var (day, ms) && scheduleMs <= MsPerDay
            ? (day, ms / scheduleMs)
            : (0, timeMs / scheduleMs);
}
