using System.Text.Json.Nodes;
using Moldau.DataFiles;
using Moldau.Tables.Definitions;
using Moldau.Tables.Iceberg;
using Moldau.Tables.Upserts;

namespace Moldau.Tables.Lake;

/// <summary>Represents the offsets from <c>From</c> to before <c>To</c> of a partition.</summary>
internal readonly record struct OffsetRange(int Partition, long From, long To);

/// <summary>
/// Represents how far a table has got in its topic. Each snapshot of a worker has it in its summary, so that a rollback takes it along, and the
/// table has the latest as a property, for when others have expired all those snapshots.
/// </summary>
internal sealed record Checkpoint(string Topic, TableMode Mode)
{
    public const string Key = "moldau.checkpoint";

    /// <summary>The property with the sequence number of the worker's latest snapshot.</summary>
    public const string SequenceKey = "moldau.sequence-number";

    /// <summary>The offset of a partition that has had no leader since the table began.</summary>
    public const long Unknown = -1;

    private const int GapsMax = 20;

    /// <summary>Gets the id of the snapshot that has moved the table here; 0 for a new table. Upkeep does not change it.</summary>
    public long Id { get; init; }

    public string? TopicId { get; init; }

    /// <summary>Gets the cluster that writes the table; null until a worker has recorded it.</summary>
    public string? ClusterId { get; init; }

    /// <summary>Gets the latest <see cref="StoredTable.AskedMs"/> that the table has followed.</summary>
    public long AskedMs { get; init; }

    /// <summary>Gets the latest <see cref="StoredTable.RetryMs"/> that is done.</summary>
    public long RetryMs { get; init; }

    /// <summary>Gets, in a table of errors, the <see cref="Time"/> at which the other one had the rows that were last removed from this one.</summary>
    public DateTimeOffset? Replayed { get; init; }

    /// <summary>Gets how many replacements of a column the files have been rewritten for.</summary>
    public long Widenings { get; init; }

    public ChangeHistory Events { get; init; } = ChangeHistory.None;

    /// <summary>Gets the files of the <see cref="DeletionLog"/>.</summary>
    public IReadOnlyList<DeletionFile> Deletions { get; init; } = [];

    /// <summary>Gets how often offsets were used again, after a truncation or in a new topic.</summary>
    public long Generation { get; init; }

    /// <summary>Gets the next offset of each partition.</summary>
    public long[] Offsets { get; init; } = [];

    /// <summary>Gets the leader epoch of the last record of each partition; -1 if there was none.</summary>
    public long[] Epochs { get; init; } = [];

    /// <summary>Gets, in a table of errors, the UUID of the table whose offsets it has.</summary>
    public string? RowTable { get; init; }

    /// <summary>Gets, in a table of errors, the records that it has beyond the offsets. Only the property keeps them.</summary>
    public IReadOnlyList<OffsetRange> Ranges { get; init; } = [];

    public long Rows { get; init; }

    public long ErrorRows { get; init; }

    public long RescuedRows { get; init; }

    public IReadOnlyList<RescuedField> RescuedFields { get; init; } = [];

    /// <summary>Gets the error rows that retries have removed. The table of errors counts them, and the other one follows it.</summary>
    public long RetriedRows { get; init; }

    public DateTimeOffset? Time { get; init; }

    public IReadOnlyList<TableGap> Gaps { get; init; } = [];

    public long GapCount { get; init; }

    /// <exception cref="TableException">No worker has made the table, or its offsets are lost.</exception>
    public static Checkpoint Of(TableMetadata table)
    {
        string latest = table.Property(Key)
            ?? throw new TableException(
                TableFailure.Table,
                $"the table at {table.Location} was not made from a topic: choose another destination"
            );
        Snapshot[] ancestry = [.. table.Ancestry(table.Current?.Id)];
        long sequence = table.Property(SequenceKey, 0);
        if (Array.Find(ancestry, static snapshot => snapshot.Summary.ContainsKey(Key)) is { } own)
            return Parse(own.Sequence == sequence ? latest : own.Summary[Key]);
        return sequence == 0 || ancestry.LastOrDefault()?.Sequence > sequence
            ? Parse(latest)
            : throw new TableException(
                TableFailure.Table,
                $"the table at {table.Location} was set to a snapshot whose offsets are unknown: set it to one with '{Key}' in its summary"
            );
    }

    public Checkpoint With(IReadOnlyList<TableGap> gaps)
    {
        int restarts = gaps.Count(static gap => gap.Kind is GapKind.Truncated or GapKind.TopicRecreated);
        return this with
        {
            // A topic whose keys keep moving or changing must not push the other gaps out.
            Gaps =
            [
                .. Gaps.Where(old =>
                        old.Kind is not (GapKind.KeyMoved or GapKind.KeyChangedEarly) || !gaps.Any(gap => gap.Kind == old.Kind)
                    )
                    .Concat(gaps)
                    .TakeLast(GapsMax),
            ],
            GapCount = GapCount + gaps.Count,
            Generation = Generation + restarts,
            // Their offsets would hide the records that use the offsets before them again.
            Events = restarts > 0 ? Events with { Truncations = [] } : Events,
        };
    }

    public string ToText() =>
        new JsonObject
        {
            ["id"] = Id,
            ["topic"] = Topic,
            ["topicId"] = TopicId,
            ["mode"] = Mode.ToString(),
            ["generation"] = Generation,
            ["offsets"] = ToJson(Offsets),
            ["epochs"] = ToJson(Epochs),
            ["rowTable"] = RowTable,
            ["ranges"] = ToJson(Ranges.SelectMany(static range => new[] { range.Partition, range.From, range.To })),
            ["rows"] = Rows,
            ["errorRows"] = ErrorRows,
            ["time"] = Time?.ToUnixTimeMilliseconds(),
            ["gaps"] = StoredStatus.ToJson(Gaps, hasDetail: false),
            ["orderGaps"] = StoredStatus.ToJson(Gaps, hasDetail: true),
            ["gapCount"] = GapCount,
            ["cluster"] = ClusterId,
            ["asked"] = AskedMs,
            ["retry"] = RetryMs,
            ["replayed"] = Replayed?.ToUnixTimeMilliseconds(),
            ["widenings"] = Widenings,
            ["events"] = Events.ToJson(),
            ["deletions"] = Deletions.Select(static each => each.ToJson()).ToJsonArray(),
            ["rescuedFields"] = StoredStatus.ToJson(RescuedFields),
            ["rescuedRows"] = RescuedRows,
            ["retriedRows"] = RetriedRows,
        }.ToJsonString();

    private static JsonArray ToJson(IEnumerable<long> numbers) => numbers.Select(static number => (JsonNode)number).ToJsonArray();

    /// <exception cref="InvalidDataException">The text is damaged.</exception>
    public static Checkpoint Parse(string text)
    {
        JsonObject json = JsonAccess.ParseObject(System.Text.Encoding.UTF8.GetBytes(text));
        (long[] offsets, long[] epochs, long[] ranges) = (Numbers("offsets"), Numbers("epochs"), Numbers("ranges"));
        if (epochs.Length != offsets.Length || ranges.Length % 3 != 0)
            throw Damaged();
        return new Checkpoint(json.Text("topic"), json.Choice<TableMode>("mode"))
        {
            Id = json.Number("id"),
            TopicId = json.FindText("topicId"),
            Generation = json.Number("generation"),
            Offsets = offsets,
            Epochs = epochs,
            RowTable = json.FindText("rowTable"),
            Ranges = [.. ranges.Chunk(3).Select(static range => new OffsetRange((int)range[0], range[1], range[2]))],
            Rows = json.Number("rows"),
            ErrorRows = json.Number("errorRows"),
            Time = json.FindTime("time"),
            Gaps = StoredStatus.ParseGaps(json),
            GapCount = json.Number("gapCount"),
            ClusterId = json.FindText("cluster"),
            AskedMs = json.FindNumber("asked") ?? 0,
            RetryMs = json.FindNumber("retry") ?? 0,
            Replayed = json.FindTime("replayed"),
            Widenings = json.FindNumber("widenings") ?? 0,
            Events = ChangeHistory.Parse(json),
            Deletions = [.. json.Objects("deletions").Select(DeletionFile.Parse)],
            RescuedFields = StoredStatus.ParseFields(json),
            RescuedRows = json.FindNumber("rescuedRows") ?? 0,
            RetriedRows = json.FindNumber("retriedRows") ?? 0,
        };

        long[] Numbers(string name) =>
            [.. (json[name] as JsonArray ?? throw Damaged()).Select(static item => item.AsNumber() ?? throw Damaged())];

        static InvalidDataException Damaged() => new($"'{Key}' is damaged");
    }
}
