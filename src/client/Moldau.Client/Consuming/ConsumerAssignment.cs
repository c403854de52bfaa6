using System.Collections.Concurrent;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Client.Groups;
using Moldau.Protocol;

namespace Moldau.Client.Consuming;

/// <summary>
/// Holds the partitions that a consumer reads. Used by the consumer's caller only, except for <see cref="Settle"/> and <see cref="Copy"/>.
/// </summary>
internal sealed class ConsumerAssignment
{
    private readonly Dictionary<TopicPartition, AssignedPartition> byName = [];
    private readonly ConcurrentQueue<CommittedOffset[]> settled = new();

    // Guards changes of byName against Copy.
    private readonly Lock gate = new();
    private ClusterSnapshot? lastSnapshot;
    private Subscription subscription = Subscription.None;

    public IReadOnlyCollection<AssignedPartition> All
    {
        get
        {
            ApplySettled();
            return byName.Values;
        }
    }

    public List<TopicPartition> Names => [.. byName.Keys];

    /// <summary>Gets the offsets to commit: in each partition the caller has finished all records before it.</summary>
    public List<CommittedOffset> Finished =>
        [
            .. byName
                .Values.Where(static each => each.Finished >= 0)
                .Select(static each => new CommittedOffset(each.Partition, each.Finished, each.FinishedEpoch)),
        ];

    /// <summary>
    /// Gets the offsets to commit with a transaction: those of <see cref="Finished"/> at which the group does not continue already.
    /// </summary>
    public List<CommittedOffset> Unsettled =>
        [
            .. All.Where(static each => each.Finished >= 0 && (each.Finished != each.Settled.Offset || each.Start >= 0))
                .Select(static each => new CommittedOffset(each.Partition, each.Finished, each.FinishedEpoch)),
        ];

    /// <summary>
    /// Gets a partition that was removed although the offsets of its last records were not committed; null if there is none. Their next
    /// reader gets them again, so that a transaction with their results must not be committed.
    /// </summary>
    public TopicPartition? Abandoned { get; private set; }

    /// <summary>Gets the offsets at which the group has begun, in partitions without a committed offset.</summary>
    public IEnumerable<CommittedOffset> Starts =>
        All.Where(static each => each.Start >= 0).Select(static each => new CommittedOffset(each.Partition, each.Start));

    /// <summary>Gets the state of a partition.</summary>
    /// <exception cref="InvalidOperationException">The partition is not assigned.</exception>
    public AssignedPartition this[TopicPartition partition]
    {
        get
        {
            ApplySettled();
            return byName.TryGetValue(partition, out AssignedPartition? found)
                ? found
                : throw new InvalidOperationException($"{partition} is not assigned to this consumer");
        }
    }

    /// <summary>Returns whether the instance is still in use. A partition that was removed and added again has a new one.</summary>
    public bool Has(AssignedPartition partition) =>
        byName.TryGetValue(partition.Partition, out AssignedPartition? found) && found == partition;

    public bool Has(TopicPartition partition) => byName.ContainsKey(partition);

    /// <summary>Returns the partitions. Thread-safe.</summary>
    public AssignedPartition[] Copy()
    {
        lock (gate)
            return [.. byName.Values];
    }

    public void Add(TopicPartition partition)
    {
        ApplySettled();
        using Lock.Scope changing = gate.EnterScope();
        if (byName.TryAdd(partition, new AssignedPartition(partition) { IsUnsubscribed = IsUnsubscribed(partition) }))
            lastSnapshot = null;
    }

    /// <summary>Hands out no records of topics that the consumer is not subscribed to, while the group still assigns them.</summary>
    public void Fit(Subscription wanted)
    {
        subscription = wanted;
        foreach (AssignedPartition partition in byName.Values)
            partition.IsUnsubscribed = IsUnsubscribed(partition.Partition);
    }

    /// <summary>Returns a partition; null if it is not assigned. Thread-safe.</summary>
    public AssignedPartition? Find(TopicPartition partition)
    {
        lock (gate)
            return byName.GetValueOrDefault(partition);
    }

    /// <summary>Marks the records before offsets as finished, so that no automatic commit goes back behind those of the caller.</summary>
    public void Finish(IEnumerable<CommittedOffset> offsets)
    {
        foreach (CommittedOffset offset in offsets)
        {
            if (Find(offset.Partition) is { } found && offset.Offset > found.Finished && offset.Offset <= found.Position)
                found.Finish(offset.Offset, offset.LeaderEpoch);
        }
    }

    public void Remove(TopicPartition partition)
    {
        ApplySettled();
        using Lock.Scope changing = gate.EnterScope();
        if (!byName.Remove(partition, out AssignedPartition? removed))
            return;
        removed.Retire();
        if (removed.HasUnsettled)
            Abandoned ??= partition;
    }

    /// <summary>Sets the positions back to the records of an aborted transaction.</summary>
    public void Restart()
    {
        Abandoned = null;
        foreach (AssignedPartition partition in All)
            partition.TryRestart();
    }

    /// <summary>
    /// Looks up the positions, after a transaction with an unknown outcome: only the coordinator of the group knows its offsets.
    /// </summary>
    public void LookUpUnsettled()
    {
        Abandoned = null;
        foreach (AssignedPartition partition in All)
        {
            if (partition.HasUnsettled)
                partition.Reset(wanted: null);
        }
    }

    /// <summary>
    /// Notes that offsets are committed, which replace those at which the group has begun. Thread-safe: a commit that the caller does not
    /// await may end during another call, which would see half of the change.
    /// </summary>
    public void Settle(IEnumerable<CommittedOffset> committed) => settled.Enqueue([.. committed]);

    /// <summary>Hands out no further records of partitions that are being revoked.</summary>
    public void Hold(IEnumerable<TopicPartition> revoked)
    {
        foreach (TopicPartition partition in revoked)
        {
            if (byName.TryGetValue(partition, out AssignedPartition? found))
                found.IsBeingRevoked = true;
        }
    }

    public void Clear()
    {
        foreach (TopicPartition partition in Names)
            Remove(partition);
    }

    /// <summary>Marks all records that were handed out as finished.</summary>
    public void FinishAll()
    {
        foreach (AssignedPartition partition in byName.Values)
            partition.FinishAll();
    }

    /// <summary>Returns the known ids of the topics.</summary>
    public Dictionary<string, Uuid> TopicIds()
    {
        Dictionary<string, Uuid> ids = new(StringComparer.Ordinal);
        foreach (AssignedPartition partition in All)
        {
            if (partition.TopicId != Uuid.Zero)
                ids[partition.Partition.Topic] = partition.TopicId;
        }

        return ids;
    }

    /// <summary>
    /// Updates the topic ids. If a topic was deleted and created again, positions and fetched records are invalid. The new topic is read
    /// from the beginning, because the consumer has not seen any of its records; with <see cref="OffsetReset.None"/> the caller has to
    /// seek.
    /// </summary>
    /// <returns>The previous state of the partitions whose topic was created again.</returns>
    public IReadOnlyList<AssignedPartition> UpdateTopicIds(ClusterSnapshot known, ConsumerOptions options)
    {
        if (known == lastSnapshot)
            return [];
        lastSnapshot = known;
        List<AssignedPartition> replaced = [];
        foreach (AssignedPartition partition in byName.Values)
        {
            if (known.Topic(partition.Partition.Topic) is not { } topic || topic.Id == Uuid.Zero)
                continue;
            if (partition.TopicId == Uuid.Zero)
                partition.TopicId = topic.Id;
            else if (partition.TopicId == topic.Id)
                continue;
            else if (partition.IsTopicConfirmed)
                replaced.Add(partition);
            else
            {
                // The first metadata was outdated. The position is one in this topic, because the coordinator and the leader have not seen
                // the other one.
                partition.TopicId = topic.Id;
                partition.Retire();
            }
        }

        foreach (AssignedPartition old in replaced)
        {
            old.Retire();
            var renewed = new AssignedPartition(old.Partition, known.Topic(old.Partition.Topic)!.Id)
            {
                IsPaused = old.IsPaused,
                IsBeingRevoked = old.IsBeingRevoked,
                IsUnsubscribed = old.IsUnsubscribed,
            };
            if (options.OffsetResetOf(old.Partition) != OffsetReset.None)
                renewed.Reset(OffsetSpec.Earliest);
            lock (gate)
                byName[old.Partition] = renewed;
        }

        return replaced;
    }

    private bool IsUnsubscribed(TopicPartition partition) =>
        subscription is { IsEmpty: false, Pattern: null } && !subscription.Topics.Contains(partition.Topic);

    private void ApplySettled()
    {
        while (settled.TryDequeue(out CommittedOffset[]? committed))
        {
            foreach (CommittedOffset offset in committed)
            {
                if (!byName.TryGetValue(offset.Partition, out AssignedPartition? found))
                    continue;
                found.ForgetStart();
                found.Settle(offset.Offset, offset.LeaderEpoch);
            }
        }
    }
}
