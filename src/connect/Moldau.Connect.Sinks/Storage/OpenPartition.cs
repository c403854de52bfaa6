namespace Moldau.Connect.Sinks.Storage;

/// <summary>Represents the open files of one Kafka partition, which share their schemas and are written together.</summary>
/// <param name="firstOffset">The offset of their first record.</param>
/// <param name="firstTimeMs">The time of that record.</param>
/// <param name="openedMs">When it arrived.</param>
/// <param name="firstName">The name that the record's file would have if it had no other record.</param>
internal sealed class OpenPartition(long firstOffset, long firstTimeMs, long openedMs, string firstName)
{
    private readonly (bool IsKnown, Schema? Schema)[] schemas = new (bool, Schema?)[Enum.GetValues<FilePart>().Length];

    public long FirstOffset => firstOffset;

    public long FirstTimeMs => firstTimeMs;

    public long OpenedMs => openedMs;

    public string FirstName => firstName;

    /// <summary>Gets or sets the offset after the last record.</summary>
    public long End { get; set; }

    public int Count { get; set; }

    public OrderedDictionary<FilePlace, OpenFile> Files { get; } = [];

    /// <summary>Gets or sets the records from the first one for which the task could open no further file.</summary>
    public OpenFile? Backlog { get; set; }

    /// <summary>Returns the open file of a place, or null. Most records belong to the newest file, which is found without hashing its names.</summary>
    public OpenFile? Find(FilePlace place) =>
        Files.Count > 0 && Files.GetAt(Files.Count - 1) is var (newest, file) && newest == place ? file : Files.GetValueOrDefault(place);

    public Schema? SchemaOf(FilePart part) => schemas[(int)part].Schema;

    public void SetSchema(FilePart part, Schema? schema) => schemas[(int)part] = (true, schema);

    public bool Takes(FilePart part, Schema? schema) => !schemas[(int)part].IsKnown || SchemaOf(part) == schema;
}
