using Moldau.Broker.Publishing;
using Moldau.Broker.Scheduling;
using Moldau.Metadata;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Storage;
using Moldau.Storage.Epochs;
using Moldau.Storage.Recovery;

namespace Moldau.Broker.Partitions;

/// <summary>Specifies what to read of a replica, be it the leader or not.</summary>
/// <param name="Name">The partition.</param>
/// <param name="TopicId">The id of its topic.</param>
/// <param name="From">The first offset. The batch that contains it is returned completely.</param>
/// <param name="LastEpoch">The epoch of the reader's record before that offset; negative if the logs are not to be compared.</param>
/// <param name="MaxBytes">The maximum size. The result may end within a batch, but never within the first one.</param>
internal readonly record struct ReplicaRange(TopicPartition Name, Uuid TopicId, long From, int LastEpoch, int MaxBytes);

/// <summary>Represents the result of reading a replica, be it the leader or not.</summary>
/// <param name="Error">NONE, or why there are no records.</param>
/// <param name="LogStart">The start of the whole log; -1 if the broker has no such log.</param>
/// <param name="HighWatermark">The high watermark, which may be outdated unless the replica leads; -1 if there is no such log.</param>
internal readonly record struct ReplicaRecords(ErrorCode Error, long LogStart = -1, long HighWatermark = -1)
{
    /// <summary>
    /// Gets the batches, whose checksums have not been verified. Empty at the end of the log, and if the first batch has found no room in the
    /// response.
    /// </summary>
    public ReadOnlyMemory<byte> Records { get; init; }

    /// <summary>Gets whether the response had no records of any partition, so that it had room for those of this one.</summary>
    public bool HadRoom { get; init; }

    /// <summary>Gets where the replica ends the reader's epoch or an earlier one, if it does not continue the reader's log.</summary>
    public EpochStart? Divergence { get; init; }

    /// <summary>Gets the offset after the damage that has caused CORRUPT_MESSAGE; -1 if unknown, 0 if it begins later and may be repaired.</summary>
    public long DamageEnd { get; init; } = -1;

    /// <summary>Gets the epoch in which the replica leads; null if it does not lead, or is on an Apache Kafka broker.</summary>
    public LeaderEpoch? LeadsIn { get; init; }

    /// <summary>Gets the latest leader epoch that a replica knows which does not lead; null if its broker does not tell.</summary>
    public LeaderEpoch? FollowsIn { get; init; }

    /// <summary>Gets the log end offset of a replica that leads; null if its broker does not tell.</summary>
    public long? LeaderEnd { get; init; }

    /// <summary>Gets <see cref="Moldau.Replication.PartitionState.InSyncSince"/> of a replica that leads; null if its broker does not tell.</summary>
    public int? InSyncSince { get; init; }

    /// <summary>Gets whether the replica is in <see cref="LogStore.Uncompared"/>; null if its broker does not tell.</summary>
    public bool? IsUncompared { get; init; }

    /// <summary>Gets <see cref="PartitionLog.StartEpoch"/>; -1 also if the broker does not tell.</summary>
    public int StartEpoch { get; init; } = -1;
}

/// <summary>
/// Reads the logs of this node for other brokers, up to their ends. Uses the log store and not the hosted partitions, so that it works
/// before the broker has registered. Thread-safe.
/// </summary>
internal sealed class StoredReplicas(LogStore store, IPartitionTable hosted, MetadataCache metadata, IScheduler scheduler)
{
    private readonly DirectoryThreads threads = new(scheduler);

    /// <summary>Returns a function that finds the name of a topic, for one request; also of a topic that the metadata lacks so far.</summary>
    public Func<Uuid, string?> NamesOfTopics()
    {
        Dictionary<Uuid, string>? stored = null;
        return id => metadata.Image.Topics.Find(id)?.Name ?? (stored ??= StoredNames()).GetValueOrDefault(id);
    }

    /// <summary>Returns the id of a topic; zero if the metadata does not have it.</summary>
    public Uuid IdOf(string topic) => metadata.Image.Topics.Find(topic)?.Id ?? Uuid.Zero;

    /// <summary>Returns whether a replica may be of another history than the others.</summary>
    public bool IsUncompared(Uuid topicId, int partition) =>
        hosted.Find(topicId, partition) is null
            ? store.Uncompared.Includes(topicId, partition)
            : store.Uncompared.Find(topicId, partition) is not null;

    /// <summary>Reads a replica into memory.</summary>
    /// <remarks>
    /// Errors: NOT_LEADER_OR_FOLLOWER without a log, INCONSISTENT_TOPIC_ID for the log of another topic, KAFKA_STORAGE_ERROR if a log may exist
    /// and cannot be read, OFFSET_OUT_OF_RANGE, OFFSET_MOVED_TO_TIERED_STORAGE, CORRUPT_MESSAGE.
    /// </remarks>
    public async ValueTask<ReplicaRecords> ReadAsync(ReplicaRange range, bool atLeastOneBatch)
    {
        if (range.Name.Topic == TopicNames.ClusterMetadata)
            return new ReplicaRecords(ErrorCode.UnknownTopicOrPartition);
        if (store.Find(range.Name) is not { } log)
            return new ReplicaRecords(store.MayHaveClosedLog(range.Name) ? ErrorCode.KafkaStorageError : ErrorCode.NotLeaderOrFollower);
        if (log.TopicId == Uuid.Zero || log.TopicId != range.TopicId)
            return new ReplicaRecords(ErrorCode.InconsistentTopicId);
        if (log.Directory.IsOffline || log.IsBlocked)
            return new ReplicaRecords(ErrorCode.KafkaStorageError);
        // Before the records: those that a follower has in one epoch may be truncated in the next.
        LeaderEpoch? known = KnownEpochOf(log);
        ReplicaRecords read = await ReadAsync(log, range, atLeastOneBatch);
        return hosted.Find(log.TopicId, log.Partition.Partition)?.Leading is { } leading && leading.Epoch == known
            ? read with
            {
                LeadsIn = known,
                LeaderEnd = log.LogEndOffset,
                InSyncSince = leading.InSyncSince,
            }
            : read with
            {
                FollowsIn = known,
            };
    }

    /// <summary>Reads validated batches of a log into memory. Blocking.</summary>
    public static ReplicaRecords Copy(PartitionLog log, ReadRange range)
    {
        using PartitionRead read = LocalReads.ReadBlocking(log, range with { IsValidated = true });
        try
        {
            return new ReplicaRecords(read.Error)
            {
                Records = read.Records.ToMemory(),
                DamageEnd = read.Error == ErrorCode.CorruptMessage ? log.Damage.FirstOrDefault(each => each.To > range.From)?.To ?? -1 : -1,
            };
        }
        catch (IOException)
        {
            // The log was truncated, or the disk has failed, which the region reports to its directory.
            return new ReplicaRecords(ErrorCode.KafkaStorageError);
        }
    }

    // Returns null if the log continues that of the reader (KIP-320, KIP-595).
    private static ReplicaRecords? Compare(PartitionLog log, in ReplicaRange range)
    {
        if (range.LastEpoch < 0)
            return null;
        if (log.EndOffsetForEpoch((LeaderEpoch)range.LastEpoch) is not { } end || range.From < log.LogStartOffset)
            return Result(log, ErrorCode.OffsetOutOfRange);
        return end.Epoch >= range.LastEpoch && end.StartOffset >= range.From ? null : Result(log, ErrorCode.None) with { Divergence = end };
    }

    private static ReplicaRecords Result(PartitionLog log, ErrorCode error) =>
        new(error, log.LogStartOffset, log.HighWatermark) { StartEpoch = log.StartEpoch };

    private async ValueTask<ReplicaRecords> ReadAsync(PartitionLog log, ReplicaRange range, bool atLeastOneBatch)
    {
        // The reader may lead before this log has filled its hole.
        ReadOnlyMemory<byte> cut = default;
        if (range.From >= log.LogEndOffset && log.HasBehindHole())
            await threads.RunAsync(log.Directory.Path, () =>
                cut = log.ReadBehindHole(range.From, (LeaderEpoch)range.LastEpoch, range.MaxBytes)
            );
        if (!cut.IsEmpty)
            return Result(log, ErrorCode.None) with { Records = atLeastOneBatch || cut.Length <= range.MaxBytes ? cut : default };
        if (Compare(log, range) is { } different)
            return different;
        if (range.From == log.LogEndOffset)
            return Result(log, ErrorCode.None);
        ReplicaRecords read = default;
        await threads.RunAsync(log.Directory.Path, () =>
            read = Copy(log, new ReadRange(range.From, log.LogEndOffset, range.MaxBytes, atLeastOneBatch))
        );
        // Compaction has removed the offset, which only the repaired batch after it can show.
        if (read.DamageEnd > 0 && !log.Damage.Any(each => each.Overlaps(range.From, range.From + 1)) && !IsLost(log, range.From))
            read = read with { DamageEnd = 0 };
        // A truncation may have replaced the records meanwhile. That is why they are copied, and not sent from the file later.
        return Compare(log, range) ?? Result(log, read.Error) with { Records = read.Records, DamageEnd = read.DamageEnd };
    }

    private LeaderEpoch? KnownEpochOf(PartitionLog log) =>
        hosted.Find(log.TopicId, log.Partition.Partition)?.Leadership.Epoch
        ?? (LeaderEpoch?)metadata.Image.Topics.Partition(log.TopicId, log.Partition.Partition)?.LeaderEpoch;

    private bool IsLost(PartitionLog log, long offset) =>
        hosted.Find(log.TopicId, log.Partition.Partition)?.Damage.ErrorAt(offset) == ErrorCode.CorruptMessage;

    private Dictionary<Uuid, string> StoredNames() =>
        store
            .LogsWhere(static log => log.TopicId != Uuid.Zero)
            .DistinctBy(static log => log.TopicId)
            .ToDictionary(static log => log.TopicId, static log => log.Partition.Topic);
}
