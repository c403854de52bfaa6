namespace Moldau.Connect.Sinks.Storage;

/// <summary>Specifies what a tombstone does.</summary>
internal enum TombstoneMode
{
    Fail,
    Ignore,
    Write,
}

/// <summary>Specifies the part of the records that a file holds.</summary>
internal enum FilePart
{
    Values,
    Keys,
    Headers,
}

/// <summary>Holds the settings of a sink that writes files. Its formats have buffers, so each task has its own.</summary>
internal sealed class StorageSettings(ConnectConfig config)
{
    public int FlushSize { get; } = config.GetInt("flush.size");

    public long RotateIntervalMs { get; } = config.GetLong("rotate.interval.ms");

    public long ScheduleIntervalMs { get; } = config.GetLong("rotate.schedule.interval.ms");

    /// <summary>Gets whether a record that only lacks optional fields joins the files of a newer schema.</summary>
    public bool FillsFields { get; } = config.GetString("schema.compatibility") is "BACKWARD" or "FULL";

    public string Delimiter { get; } = config.GetString("file.delim");

    public int OffsetDigits { get; } = config.GetInt("filename.offset.zero.pad.width");

    public TombstoneMode Tombstones { get; } = Settings.Choice<TombstoneMode>(config, "behavior.on.null.values");

    public Partitioner Partitioner { get; } = new(config);

    /// <summary>Gets whether a file's name also has the offset of its last record.</summary>
    public required bool NamesLastOffset { get; init; }

    /// <summary>Gets whether a file that begins with a certain record always has the same name.</summary>
    public bool RepeatsNames => !NamesLastOffset && !Partitioner.FollowsClock;

    public required FileFormat Values { get; init; }

    /// <summary>Gets the format of the files with keys; null if there are none.</summary>
    public FileFormat? Keys { get; init; }

    /// <summary>Gets the format of the files with headers; null if there are none.</summary>
    public FileFormat? Headers { get; init; }

    public string TombstoneFolder { get; init; } = "";

    public FileFormat FormatOf(FilePart part) =>
        part switch
        {
            FilePart.Keys => Keys!,
            FilePart.Headers => Headers!,
            _ => Values,
        };
}
