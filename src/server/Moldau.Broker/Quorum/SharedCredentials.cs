using Moldau.Metadata.Image;
using Moldau.Raft;

namespace Moldau.Broker.Quorum;

/// <summary>
/// Identifies the content of a replica: its latest snapshot, and the end of its log with the epoch there. Both are needed, since a log may
/// be truncated and grow to the same end again.
/// </summary>
internal readonly record struct ReplicaContent(OffsetAndEpoch? Snapshot, long EndOffset, int LastEpoch);

/// <summary>
/// Keeps the credentials that were read from the metadata log until the log changes. Those who ask meanwhile share one read, because
/// strangers can ask, and reading a large snapshot takes seconds.
/// Thread-safe.
/// </summary>
internal sealed class SharedCredentials(MetadataDisk disk)
{
    private readonly Lock gate = new();
    private ReplicaContent content;
    private Task<MetadataImage>? latest;

    /// <summary>Returns the credentials.</summary>
    /// <param name="now">The present content of the replica.</param>
    /// <param name="read">Reads them. Blocking.</param>
    public Task<MetadataImage> GetAsync(ReplicaContent now, Func<MetadataImage> read)
    {
        lock (gate)
        {
            bool hasFailed = latest is { IsCompleted: true, IsCompletedSuccessfully: false };
            if (latest is null || hasFailed || content != now)
                (content, latest) = (now, disk.ComputeAsync(read));
            return latest;
        }
    }
}
