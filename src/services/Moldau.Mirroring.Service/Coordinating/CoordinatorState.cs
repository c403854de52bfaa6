using System.Collections.Immutable;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Moldau.Mirroring.Service.Copying;

namespace Moldau.Mirroring.Service.Coordinating;

/// <summary>Represents the decision to make a mirror topic writable. It is never taken back.</summary>
/// <param name="Mirror">The name of the mirror.</param>
/// <param name="TopicId">The id of the topic here.</param>
/// <param name="SourceId">Its id at the source.</param>
/// <param name="At">When it was decided.</param>
/// <param name="SourceEnds">The ends of the source's partitions at a promotion; null for a failover.</param>
internal sealed record Ending(string Mirror, string TopicId, string SourceId, DateTimeOffset At, IReadOnlyList<long>? SourceEnds)
{
    /// <summary>Gets the last known ends of the source's partitions at a failover.</summary>
    public IReadOnlyList<long>? KnownEnds { get; init; }

    /// <inheritdoc cref="MirrorOrder.OffsetGap"/>
    public int OffsetGap { get; init; }

    /// <summary>Returns the first offset for clients in a partition; null without a gap.</summary>
    public long? ResumesAt(int partition, long copiedEnd) =>
        OffsetGap == 0 ? null : Math.Max(copiedEnd, KnownEnds?.ElementAtOrDefault(partition) ?? 0) + OffsetGap;

    /// <summary>Returns the state of the topic once clients can write.</summary>
    public TopicState Result() => SourceEnds is null ? TopicState.FailedOver : TopicState.Promoted;

    public static Ending Of(MirrorTopic topic, DateTimeOffset at, IReadOnlyList<long>? sourceEnds) =>
        new(topic.Source.Mirror, topic.Id.ToString(), topic.Source.TopicId.ToString(), at, sourceEnds);
}

/// <summary>Represents the <see cref="MirrorPoint"/> of a mirror.</summary>
/// <param name="AtMs">The time.</param>
/// <param name="Scope">Stands for what the definition selected. The point says nothing about another selection.</param>
internal sealed record RecordedPoint(long AtMs, string Scope)
{
    public static string ScopeOf(Mirror mirror)
    {
        MirrorDefinition definition = mirror.Definition;
        string text = string.Join('\n', [mirror.Id, .. definition.Topics, "", .. definition.Groups, "", .. definition.ExcludedFromPoint]);
        return Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)).AsSpan(0, 8));
    }
}

/// <summary>Represents a record of the coordinator's topic. The key is <c>KIND/NAME</c>, and the value JSON or a tombstone.</summary>
internal readonly record struct StateRecord(string Key, byte[]? Value)
{
    public static StateRecord Of(Mirror mirror) => Json($"mirror/{mirror.Definition.Name}", mirror, NodeJson.Default.Mirror);

    public static StateRecord Of(PartitionKey key, CopyPosition? position) =>
        Json(FormattableString.Invariant($"position/{key.TopicId}/{key.Partition}"), position, NodeJson.Default.CopyPosition);

    public static StateRecord Of(string topic, Ending? ending) => Json($"ending/{topic}", ending, NodeJson.Default.Ending);

    public static StateRecord Point(string mirror, RecordedPoint? point) => Json($"point/{mirror}", point, NodeJson.Default.RecordedPoint);

    public static StateRecord WithoutMirror(string name) => new($"mirror/{name}", null);

    /// <summary>Returns what a follower remembers, under a name of its choice. It is deleted with its mirror.</summary>
    public static StateRecord Note(string mirror, string name, byte[]? value) => new($"note/{mirror}/{name}", value);

    private static StateRecord Json<T>(string key, T? value, JsonTypeInfo<T> type) =>
        new(key, value is null ? null : JsonSerializer.SerializeToUtf8Bytes(value, type));
}

/// <summary>Contains what the coordinator's topic says. Immutable, and changed only by <see cref="Replay"/>.</summary>
internal sealed record CoordinatorState
{
    public ImmutableSortedDictionary<string, Mirror> Mirrors { get; private init; } = Sorted<Mirror>();

    /// <summary>Gets the endings by the name of the topic.</summary>
    public ImmutableSortedDictionary<string, Ending> Endings { get; private init; } = Sorted<Ending>();

    public ImmutableSortedDictionary<PartitionKey, CopyPosition> Positions { get; private init; } =
        ImmutableSortedDictionary.Create<PartitionKey, CopyPosition>(
            Comparer<PartitionKey>.Create(
                static (one, other) =>
                    string.CompareOrdinal(one.TopicId, other.TopicId) is not 0 and var order
                        ? order
                        : one.Partition.CompareTo(other.Partition)
            )
        );

    private ImmutableSortedDictionary<string, byte[]> Notes { get; init; } = Sorted<byte[]>();

    private ImmutableSortedDictionary<string, RecordedPoint> Points { get; init; } = Sorted<RecordedPoint>();

    /// <summary>Returns the time up to which a mirror is complete; null if there is none.</summary>
    public long? PointOf(Mirror mirror) =>
        Points.GetValueOrDefault(mirror.Definition.Name) is { } point && point.Scope == RecordedPoint.ScopeOf(mirror) ? point.AtMs : null;

    /// <summary>Returns a note of a mirror; null if there is none.</summary>
    public byte[]? Note(string mirror, string name) => Notes.GetValueOrDefault($"{mirror}/{name}");

    /// <summary>Returns the names of a mirror's notes.</summary>
    public IEnumerable<string> NotesOf(string mirror) =>
        Notes.Keys.Where(key => key.StartsWith($"{mirror}/", StringComparison.Ordinal)).Select(key => key[(mirror.Length + 1)..]);

    /// <summary>Returns the position of a partition; null if it has none.</summary>
    public CopyPosition? PositionOf(string topicId, int partition) => Positions.GetValueOrDefault(new PartitionKey(topicId, partition));

    /// <summary>Returns the endings of a mirror, by the name of the topic.</summary>
    public IEnumerable<KeyValuePair<string, Ending>> EndingsOf(string mirror) => Endings.Where(each => each.Value.Mirror == mirror);

    /// <summary>Returns the ending of a topic; null if this topic has none.</summary>
    public Ending? EndingOf(MirrorTopic topic) =>
        Endings.GetValueOrDefault(topic.Name) is { } ending && ending.TopicId == topic.Id.ToString() ? ending : null;

    /// <summary>Applies a record. One of an unknown kind belongs to a later release, and is skipped.</summary>
    public CoordinatorState Replay(StateRecord record) =>
        record.Key.Split('/', 2) switch
        {
            ["mirror", var name] => this with { Mirrors = Set(Mirrors, name, record, NodeJson.Default.Mirror) },
            ["ending", var topic] => this with { Endings = Set(Endings, topic, record, NodeJson.Default.Ending) },
            ["point", var name] => this with { Points = Set(Points, name, record, NodeJson.Default.RecordedPoint) },
            ["note", var name] => this with { Notes = record.Value is null ? Notes.Remove(name) : Notes.SetItem(name, record.Value) },
            ["position", var name] when name.Split('/') is [var id, var number] => this with
            {
                Positions = Set(Positions, new(id, int.Parse(number, CultureInfo.InvariantCulture)), record, NodeJson.Default.CopyPosition),
            },
            _ => this,
        };

    private static ImmutableSortedDictionary<string, T> Sorted<T>() => ImmutableSortedDictionary.Create<string, T>(StringComparer.Ordinal);

    private static ImmutableSortedDictionary<TKey, T> Set<TKey, T>(
        ImmutableSortedDictionary<TKey, T> all,
        TKey key,
        StateRecord record,
        JsonTypeInfo<T> type
    )
        where TKey : notnull => record.Value is null ? all.Remove(key) : all.SetItem(key, JsonSerializer.Deserialize(record.Value, type)!);
}
