using Moldau.Connect.Java;

namespace Moldau.Connect.Sinks.Storage;

/// <summary>Decides when time or a schema ends the open files of a partition.</summary>
internal sealed class Rotation(StorageSettings settings)
{
    private readonly Partitioner partitioner = settings.Partitioner;

    /// <summary>Returns the time of a record, or 0 if neither folders nor rotation need one.</summary>
    /// <exception cref="DataException">The record has no time.</exception>
    public long TimeOf(SinkRecord record, OpenPartition? open, long clockMs)
    {
        if (settings.RotateIntervalMs <= 0 && !partitioner.NeedsTime)
            return 0;
        // A tombstone has no field with a time, and its folder needs none.
        if (record.Value is null && partitioner.Extractor == TimeExtractor.RecordField)
            return open?.FirstTimeMs ?? record.TimestampMs ?? 0;
        return partitioner.TimeOf(record, clockMs);
    }

    public bool HasElapsed(OpenPartition open, long timeMs) =>
        settings.RotateIntervalMs > 0 && (Int128)timeMs - open.FirstTimeMs >= settings.RotateIntervalMs;

    /// <summary>Returns whether the clock ends the files, without a further record.</summary>
    public bool IsDue(OpenPartition open, long nowMs)
    {
        if (settings.ScheduleIntervalMs > 0 && PeriodOf(nowMs) != PeriodOf(open.OpenedMs))
            return true;
        return partitioner.Extractor == TimeExtractor.Wallclock
            && (HasElapsed(open, nowMs) || !partitioner.SharesFolder(open.FirstTimeMs, nowMs));
    }

    /// <summary>
    /// Returns the value of a record. If it only lacks optional fields of the open files' schema, it gets that schema: producers of two
    /// versions would otherwise begin a file with each record. No value is dropped for it.
    /// </summary>
    public SchemaAndValue Fit(OpenPartition? open, SinkRecord record)
    {
        Schema? newer = settings.FillsFields ? open?.SchemaOf(FilePart.Values) : null;
        if (
            newer is not { Type: DataType.Struct }
            || newer == record.ValueSchema
            || record.Value is not Struct older
            || !Extends(newer, older.Schema)
        )
            return new(record.ValueSchema, record.Value);
        object?[] values =
        [
            .. newer.Fields.Select(field =>
                older.Schema.Field(field.Name) is { } own ? older.Values[own.Index] : field.Schema.DefaultValue
            ),
        ];
        return new(newer, new Struct(newer, values));
    }

    private static bool Extends(Schema newer, Schema older) =>
        older.Fields.All(field => newer.Field(field.Name)?.Schema == field.Schema)
        && newer.Fields.All(field =>
            older.Field(field.Name) is not null || field.Schema is { IsOptional: true } or { DefaultValue: not null }
        );

    private (long Day, long Period) PeriodOf(long timeMs)
    {
        if (settings.ScheduleIntervalMs > Instant.MsPerDay)
            return (0, timeMs / settings.ScheduleIntervalMs);
        (long day, long ms) = JavaCalendar.Divide(partitioner.LocalMs(timeMs), Instant.MsPerDay);
        return (day, ms / settings.ScheduleIntervalMs);
    }
}
