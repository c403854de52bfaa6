using Moldau.Client.Clusters;
using Moldau.Protocol;

namespace Moldau.Client.Sharing;

/// <summary>
/// Holds the partitions whose leaders have refused acknowledgements, until the caller commits. Their records are delivered again. Guarded
/// by the lock of the <see cref="ShareFetcher"/>.
/// </summary>
internal sealed class AcknowledgementFailures(Cluster cluster, string group)
{
    private static readonly TimeSpan LogPause = TimeSpan.FromMinutes(1);
    private readonly SortedDictionary<string, ErrorCode> refused = new(StringComparer.Ordinal);
    private readonly Dictionary<TopicPartition, long> loggedAt = [];

    public void Add(TopicPartition partition, ErrorCode reason)
    {
        refused.TryAdd($"{partition}", reason);
        // A caller that never commits reads of it in the log only.
        TimeProvider time = cluster.Scheduler.Time;
        if (loggedAt.TryGetValue(partition, out long last) && time.GetElapsedTime(last) < LogPause)
            return;
        loggedAt[partition] = time.GetTimestamp();
        cluster.Logger.AcknowledgementsRefused(group, partition, reason.KafkaName());
    }

    /// <summary>Throws if acknowledgements were refused since the last call.</summary>
    /// <exception cref="KafkaException">There are such partitions. The exception has the code of the first one.</exception>
    public void Throw()
    {
        if (refused.Count == 0)
            return;
        ErrorCode first = refused.Values.First();
        string partitions = string.Join(
            ", ",
            refused.Take(Limits.LoggedNames).Select(static each => $"{each.Key} ({each.Value.KafkaName()})")
        );
        refused.Clear();
        throw new KafkaException(
            first,
            $"share group '{group}': acknowledgements were refused, and their records are delivered again: {partitions}"
        );
    }
}
