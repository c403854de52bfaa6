using Moldau.Protocol;

namespace Moldau.Connect.Sinks.Elasticsearch;

/// <summary>Says whether a task is known to own its partitions, so that a worker that was frozen sends no old batch after its successor.</summary>
/// <remarks>
/// Upserts have no versions, and an index forgets the version of a deleted document after a minute. A commit proves the ownership, and the
/// partitions cannot move for a session timeout after it, which brokers by default require to be at least 6 s.
/// </remarks>
internal sealed class Lease(ISinkTaskContext context)
{
    private static readonly TimeSpan RenewalAge = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Length = TimeSpan.FromSeconds(5);

    private readonly Dictionary<TopicPartition, long> starts = [];
    private long? provenAt;

    public bool IsValid => Age < Length;

    private TimeSpan Age => provenAt is { } moment ? context.Time.GetElapsedTime(moment) : TimeSpan.MaxValue;

    /// <summary>Notes where a batch begins. All earlier records are durable, so these offsets can be committed.</summary>
    public void Cover(IReadOnlyList<SinkRecord> records)
    {
        starts.Clear();
        foreach (SinkRecord record in records)
            starts.TryAdd(record.Origin, record.Offset);
    }

    /// <exception cref="RetriableException">The group refuses the commit.</exception>
    public async ValueTask RenewAsync(CancellationToken cancellation)
    {
        if (Age < RenewalAge)
            return;
        long began = context.Time.GetTimestamp();
        await context.CommitAsync(starts, cancellation);
        provenAt = began;
    }
}
