using Moldau.Insight;
using Moldau.Protocol;
using Moldau.Storage;

namespace Moldau.Broker.Partitions;

/// <summary>Specifies what is counted for each partition, named as in Kafka's BrokerTopicMetrics.</summary>
internal enum TrafficKind
{
    MessagesIn,
    BytesIn,
    BytesOut,
    ProduceRequests,
    FetchRequests,
    FailedProduceRequests,
    FailedFetchRequests,
    BytesRejected,
    ReplicationBytesIn,
    ReplicationBytesOut,
}

/// <summary>
/// Counts what clients and followers write to a partition and read from it. An append or fetch costs a few uncontended additions.
/// Thread-safe.
/// </summary>
internal sealed class PartitionTraffic
{
    /// <summary>The number of <see cref="TrafficKind"/>s.</summary>
    public const int Kinds = (int)TrafficKind.ReplicationBytesOut + 1;

    // Null while the partition is idle.
    private long[]? counts;
    private volatile Samples? samples;

    /// <summary>Gets what clients have written and read.</summary>
    public RecordFlow Flow =>
        Volatile.Read(ref counts) is not { } known
            ? default
            : new RecordFlow
            {
                RecordsIn = Volatile.Read(ref known[(int)TrafficKind.MessagesIn]),
                BytesIn = Volatile.Read(ref known[(int)TrafficKind.BytesIn]),
                BatchesIn = Volatile.Read(ref known[(int)TrafficKind.ProduceRequests]),
                BytesOut = Volatile.Read(ref known[(int)TrafficKind.BytesOut]),
            };

    /// <summary>Gets <see cref="Flow"/> at the last call of <see cref="Sample"/> but one.</summary>
    public RecordFlow EarlierFlow => samples?.Older ?? default;

    /// <summary>Keeps <see cref="Flow"/>, for rates. Called by one thread at a time; allocates nothing for an idle partition.</summary>
    public void Sample()
    {
        RecordFlow now = Flow;
        if (now != EarlierFlow)
            samples = new Samples(samples?.Newer ?? default, now);
    }

    /// <summary>Adds the current counts to sums by <see cref="TrafficKind"/>.</summary>
    public void AddTo(long[] sums)
    {
        if (Volatile.Read(ref counts) is not { } known)
            return;
        for (int i = 0; i < Kinds; i++)
            sums[i] += Volatile.Read(ref known[i]);
    }

    /// <summary>
    /// Counts a batch that was sent to the leader. As in Kafka, a refused batch is a failure only if the client could not expect the error.
    /// </summary>
    public void Appended(int bytes, in AppendResult result, long? records = null)
    {
        Add(TrafficKind.ProduceRequests, 1);
        if (result.Error == ErrorCode.None)
        {
            if (result.IsDuplicate)
                return;
            Add(TrafficKind.MessagesIn, records ?? result.LastOffset - result.BaseOffset + 1);
            Add(TrafficKind.BytesIn, bytes);
        }
        else if (result.Error is ErrorCode.MessageTooLarge or ErrorCode.RecordListTooLarge)
            Add(TrafficKind.BytesRejected, bytes);
        else if (result.Error is not (ErrorCode.NotLeaderOrFollower or ErrorCode.CorruptMessage or ErrorCode.KafkaStorageError))
            Add(TrafficKind.FailedProduceRequests, 1);
    }

    /// <summary>Counts a response to a consumer or follower that contains the partition.</summary>
    public void Fetched(int bytes, bool isFollower, ErrorCode error)
    {
        Add(TrafficKind.FetchRequests, 1);
        if (bytes > 0)
            Add(isFollower ? TrafficKind.ReplicationBytesOut : TrafficKind.BytesOut, bytes);
        if (error is ErrorCode.UnknownServerError or ErrorCode.CorruptMessage)
            Add(TrafficKind.FailedFetchRequests, 1);
    }

    /// <summary>Counts records that were fetched from the leader.</summary>
    public void Replicated(int bytes) => Add(TrafficKind.ReplicationBytesIn, bytes);

    private void Add(TrafficKind kind, long count) =>
        Interlocked.Add(ref LazyInitializer.EnsureInitialized(ref counts, static () => new long[Kinds])[(int)kind], count);

    private sealed record Samples(RecordFlow Older, RecordFlow Newer);
}
