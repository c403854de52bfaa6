using Moldau.Client.Clusters;
using Moldau.Insight;

namespace Moldau.Operations.Usage;

/// <summary>Represents the <see cref="TopicUsage"/> of all brokers together. Times are in milliseconds since 1970.</summary>
/// <param name="Name">The topic.</param>
/// <param name="Partitions">The number of its partitions.</param>
/// <param name="Parts">What the brokers have reported.</param>
internal sealed record UsedTopic(string Name, int Partitions, IReadOnlyList<TopicUsage> Parts)
{
    /// <summary>Gets whether <see cref="DiskBytes"/> includes all replicas.</summary>
    public bool HasAllSizes { get; init; }

    /// <summary>Gets since when all writes and reads are known; null if a broker with a replica has not told.</summary>
    public long? KnownSinceMs { get; init; }

    public string? Policy => Parts.Select(static each => each.Policy).OfType<string>().FirstOrDefault();

    public string? Team => Parts.Select(static each => each.Team).OfType<string>().FirstOrDefault();

    public long DiskBytes => Parts.Sum(static each => each.DiskBytes);

    public long TierBytes => Parts.Sum(static each => each.TierBytes);

    public long InPerSecond => (long)Math.Ceiling(Parts.Sum(static each => each.InPerSecond));

    public long OutPerSecond => (long)Math.Ceiling(Parts.Sum(static each => each.OutPerSecond));

    public long BytesIn => (long)Parts.Sum(static each => each.BytesIn);

    public long BytesOut => (long)Parts.Sum(static each => each.BytesOut);

    public long? WrittenMs => Parts.Max(static each => each.WrittenMs);

    public long? ReadMs => Parts.Max(static each => each.ReadMs);

    /// <summary>Gets since when it is certain that no client has written or read the topic; null if nothing is certain.</summary>
    public long? QuietSinceMs => KnownSinceMs is { } since ? Math.Max(since, Math.Max(WrittenMs ?? 0, ReadMs ?? 0)) : null;

    /// <inheritdoc cref="TopicUsage.IsUnbounded"/>
    public bool IsUnbounded => Parts.Any(static each => each.IsUnbounded);

    /// <summary>Gets the bounds of its policy that it violates on any broker.</summary>
    public IEnumerable<string> Violations => Parts.SelectMany(static each => each.Violations ?? []).Distinct();

    /// <summary>Combines the reports about a topic.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="parts">The reports, with their brokers.</param>
    /// <param name="watching">The brokers that record when topics are used.</param>
    public static UsedTopic Of(TopicMetadata topic, IReadOnlyList<(int Broker, TopicUsage Usage)> parts, ICollection<int> watching)
    {
        int[] holders = [.. topic.Partitions.SelectMany(static each => each.Replicas).Distinct()];
        TopicUsage[] ofHolders = [.. from part in parts where holders.Contains(part.Broker) select part.Usage];
        bool hasAll = holders.Length > 0 && ofHolders.Length == holders.Length;
        return new UsedTopic(topic.Name, topic.Partitions.Count, [.. parts.Select(static each => each.Usage)])
        {
            HasAllSizes = hasAll && ofHolders.Sum(static each => each.Replicas) >= topic.Partitions.Sum(static each => each.Replicas.Count),
            KnownSinceMs = hasAll && holders.All(watching.Contains) ? ofHolders.Max(static each => each.WatchedSinceMs) : null,
        };
    }
}
