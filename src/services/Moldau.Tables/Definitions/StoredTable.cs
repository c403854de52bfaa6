using System.Text.Json.Nodes;
using Moldau.DataFiles;

namespace Moldau.Tables.Definitions;

/// <summary>Represents a record of the topic of definitions.</summary>
/// <param name="Id">Distinguishes the table from earlier ones with its name.</param>
/// <param name="Revision">Rises with each change.</param>
/// <param name="Slot">The partition of the status topic whose owner runs the table.</param>
internal sealed record StoredTable(TableDefinition Definition, string Id, long Revision, int Slot)
{
    private const int Version = 1;

    public string Name => Definition.Name;

    /// <summary>Gets when the table was created or last resumed; 0 if the first release did that.</summary>
    public long AskedMs { get; init; }

    /// <summary>Gets whether that request takes the destination from another cluster.</summary>
    public bool TakesOver { get; init; }

    /// <summary>Gets when the error rows were last asked to be replayed; 0 if never.</summary>
    public long RetryMs { get; init; }

    /// <summary>Gets the change that has led to this revision.</summary>
    public TableChangeKind Change { get; init; }

    /// <summary>Gets the id that the topic had when the table was created or last resumed; null if the first release did that.</summary>
    public string? TopicId { get; init; }

    /// <summary>Gets why the proof of this revision cannot be read; null if it was checked. It is no part of the record.</summary>
    public string? Doubt { get; init; }

    /// <exception cref="InvalidDataException">The record is damaged, or of a later version.</exception>
    public static StoredTable Parse(string name, JsonObject json)
    {
        if (json.Number("version") != Version)
            throw new InvalidDataException($"its version is not {Version}");
        var definition = new TableDefinition(name, json.Text("topic"), json.Text("destination"))
        {
            KeyFormat = json.Choice<ColumnFormat>("keyFormat"),
            ValueFormat = json.Choice<ColumnFormat>("valueFormat"),
            KeySchema = json.FindText("keySchema"),
            ValueSchema = json.FindText("valueSchema"),
            Mode = json.Choice<TableMode>("mode"),
            Partitioning = new TablePartitioning(json.Choice<PartitionKind>("partitioning"), json.FindText("partitionColumn")),
            CommitInterval = TimeSpan.FromMilliseconds(Math.Clamp(json.Number("commitIntervalMs"), 0, int.MaxValue)),
            IsPaused = json.Flag("paused"),
            Owner = json.FindText("owner"),
        };
        return new StoredTable(definition, json.Text("id"), json.Number("revision"), (int)((ulong)json.Number("slot") % TableTopics.Slots))
        {
            AskedMs = json.FindTime("asked")?.ToUnixTimeMilliseconds() ?? 0,
            TakesOver = json.Flag("takesOver"),
            RetryMs = json.FindTime("retry")?.ToUnixTimeMilliseconds() ?? 0,
            Change = json.FindText("change") is null ? TableChangeKind.Unknown : json.Choice<TableChangeKind>("change"),
            TopicId = json.FindText("topicId"),
        };
    }

    public byte[] ToBytes() => ToJson().ToUtf8();

    public JsonObject ToJson() =>
        new()
        {
            ["version"] = Version,
            ["id"] = Id,
            ["revision"] = Revision,
            ["slot"] = Slot,
            ["topic"] = Definition.Topic,
            ["destination"] = Definition.Destination,
            ["keyFormat"] = Definition.KeyFormat.ToString(),
            ["valueFormat"] = Definition.ValueFormat.ToString(),
            ["keySchema"] = Definition.KeySchema,
            ["valueSchema"] = Definition.ValueSchema,
            ["mode"] = Definition.Mode.ToString(),
            ["partitioning"] = Definition.Partitioning.Kind.ToString(),
            ["partitionColumn"] = Definition.Partitioning.Column,
            ["commitIntervalMs"] = (long)Definition.CommitInterval.TotalMilliseconds,
            ["paused"] = Definition.IsPaused,
            ["asked"] = AskedMs,
            ["takesOver"] = TakesOver,
            ["retry"] = RetryMs,
            ["owner"] = Definition.Owner,
            ["change"] = Change.ToString(),
            ["topicId"] = TopicId,
        };
}
