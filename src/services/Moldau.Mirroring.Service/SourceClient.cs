using Moldau.Client;
using Moldau.Client.Clusters;
using Moldau.Protocol;

namespace Moldau.Mirroring.Service;

/// <summary>Holds a client of a mirror's source, and replaces it when that may help. One caller at a time.</summary>
internal sealed class SourceClient(MirrorHost host, Mirror mirror) : IAsyncDisposable
{
    private KafkaClient? client;
    private long? failingSince;
    private volatile bool isOutdated;

    /// <summary>Gets what the client knows of the source; null without a client.</summary>
    public ClusterSnapshot? Snapshot => client?.Snapshot;

    /// <summary>Returns whether an exception is the source's fault, and so must not stop this node.</summary>
    public static bool IsFailure(Exception failure) => failure is KafkaException or MessageVersionException or WireFormatException;

    /// <summary>Returns the client, which has reached the pinned cluster and refuses connections to any other.</summary>
    public async Task<KafkaClient> GetAsync(CancellationToken cancellation)
    {
        if (isOutdated)
            await DisposeAsync();
        client ??= host.Connect(mirror.Definition);
        if (client.Snapshot.ClusterId is null)
            await client.Cluster.RefreshAsync(cancellation);
        string id = client.Snapshot.ClusterId ?? throw MirrorException.Invalid($"{mirror.Definition.From} has no cluster id");
        return id == mirror.SourceClusterId || mirror.SourceClusterId.Length == 0
            ? client
            : throw new MirrorException(
                ErrorCode.InconsistentClusterId,
                $"{mirror.Definition.From} is the cluster {id}, and the mirror was created for {mirror.SourceClusterId}"
            );
    }

    /// <summary>
    /// Has the client replaced if it has known later leader epochs than the source names now. It ignores the earlier ones, and a source
    /// that was restored from a backup has only such.
    /// </summary>
    public void Compare(ClusterSnapshot? before, IEnumerable<TopicMetadata> now) =>
        isOutdated |= now.Any(topic =>
            before?.Topic(topic.Name) is { } known
            && known.Id == topic.Id
            && topic.Partitions.Any(each => each.LeaderEpoch >= 0 && each.LeaderEpoch < known.Partition(each.Number)?.LeaderEpoch)
        );

    /// <summary>Notes that the source has answered.</summary>
    public void Worked() => failingSince = null;

    /// <summary>
    /// Notes a failure, and returns whether the caller should dispose of the client. A new one reads the secrets again, but knows only the
    /// bootstrap servers, which may be the very brokers that are down.
    /// </summary>
    public bool IsSpentBy(Exception failure) =>
        failure is not KafkaException { IsRetriable: true }
        || host.Time.GetElapsedTime(failingSince ??= host.Time.GetTimestamp()) >= Limits.ReconnectAfter;

    /// <summary>Closes the client. The next <see cref="GetAsync"/> makes another one.</summary>
    public async ValueTask DisposeAsync()
    {
        (failingSince, isOutdated) = (null, false);
        if (Interlocked.Exchange(ref client, null) is { } closed)
            await closed.DisposeAsync();
    }
}
