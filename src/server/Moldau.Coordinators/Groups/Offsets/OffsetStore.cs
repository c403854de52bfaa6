using Moldau.Coordinators.Runtime;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Groups.Offsets;

/// <summary>
/// Represents the committed offsets of a shard, and the pending ones of open transactions. Only replayed records change them.
/// </summary>
internal sealed class OffsetStore
{
    private readonly UndoLog undo;
    private readonly SortedDictionary<long, OffsetMap> pendingByProducer = [];
    private readonly Dictionary<string, SortedDictionary<long, OffsetMap>> pendingByGroup = new(StringComparer.Ordinal);
    private long pendingBytes;

    public OffsetStore(UndoLog undo)
    {
        this.undo = undo;
        Committed = new OffsetMap(undo);
        Uncommitted = new UncommittedOffsets(Committed, undo);
    }

    /// <summary>Gets the offsets of the latest OffsetCommits, whose records may not be committed yet.</summary>
    public OffsetMap Committed { get; }

    /// <summary>Gets the changes of <see cref="Committed"/> whose records are not committed yet.</summary>
    public UncommittedOffsets Uncommitted { get; }

    /// <summary>Gets an estimate of the memory that committed and pending offsets take.</summary>
    public long Bytes => Committed.Bytes + pendingBytes;

    /// <summary>Gets the pending offsets of open transactions, ordered by producer id.</summary>
    public IEnumerable<KeyValuePair<long, OffsetMap>> Pending => pendingByProducer;

    /// <summary>Applies a record. Returns false if it is not one of an offset.</summary>
    /// <param name="recordOffset">The record's offset.</param>
    /// <param name="producer">The producer, if the record is part of a transaction.</param>
    /// <param name="record">The record.</param>
    public bool Replay(long recordOffset, ProducerId producer, CoordinatorRecord record)
    {
        (string groupId, TopicPartition partition) = record.Key switch
        {
            OffsetCommitKey key => (key.Group, new TopicPartition(key.Topic, key.Partition)),
            LegacyOffsetCommitKey key => (key.Group, new TopicPartition(key.Topic, key.Partition)),
            _ => default,
        };
        if (groupId is null)
            return false;
        if (CommittedOffset.FromRecord(record.Value, recordOffset) is { } offset)
            Put(groupId, partition, offset, producer);
        else
            Remove(recordOffset, groupId, partition);
        return true;
    }

    /// <summary>Adds an offset: a pending one, if it is part of a producer's transaction.</summary>
    public void Put(string groupId, TopicPartition partition, CommittedOffset offset, ProducerId producer)
    {
        if (producer == ProducerId.None)
        {
            Uncommitted.Changed(offset.RecordOffset, groupId, partition, before: Committed.Put(groupId, partition, offset));
            return;
        }

        if (!pendingByProducer.TryGetValue(producer, out OffsetMap? pending))
        {
            pending = new OffsetMap(undo, change => pendingBytes += change);
            Open(producer, pending);
            undo.Add(() => Close(producer, pending));
        }

        if (!pending.HasGroup(groupId))
            Link(producer, pending, groupId);
        pending.Put(groupId, partition, offset);
    }

    /// <summary>Removes an offset, and the pending ones of the partition, so that no open transaction restores it.</summary>
    public void Remove(long recordOffset, string groupId, TopicPartition partition)
    {
        Uncommitted.Changed(recordOffset, groupId, partition, before: Committed.Remove(groupId, partition));
        foreach (OffsetMap pending in PendingOf(groupId))
            pending.Remove(groupId, partition);
    }

    /// <summary>Commits or drops the pending offsets of a transaction.</summary>
    public void EndTransaction(long markerOffset, ProducerId producer, bool committed)
    {
        if (!pendingByProducer.TryGetValue(producer, out OffsetMap? pending))
            return;
        Close(producer, pending);
        undo.Add(() => Open(producer, pending));
        if (!committed)
            return;
        foreach (string groupId in pending.Groups)
        {
            foreach (var (partition, offset) in pending.Offsets(groupId))
            {
                // The later record wins, and not the later end of a transaction: a reload after compaction has to give the same result.
                bool superseded =
                    Committed.TryGet(groupId, partition.Topic, partition.Partition, out CommittedOffset? current)
                    && current.RecordOffset > offset.RecordOffset;
                if (superseded)
                    continue;
                Uncommitted.Changed(markerOffset, groupId, partition, before: Committed.Put(groupId, partition, offset));
            }
        }
    }

    /// <summary>Returns the groups that have offsets, committed or of open transactions, in no particular order.</summary>
    public IEnumerable<string> Groups() => Committed.Groups.Concat(pendingByProducer.Values.SelectMany(static pending => pending.Groups));

    public bool Has(string groupId) => Committed.HasGroup(groupId) || HasOpenTransaction(groupId);

    public bool HasOpenTransaction(string groupId)
    {
        foreach (OffsetMap pending in PendingOf(groupId))
        {
            if (pending.HasGroup(groupId))
                return true;
        }

        return false;
    }

    /// <summary>Returns whether an open transaction has committed an offset of a partition.</summary>
    /// <param name="groupId">The group.</param>
    /// <param name="topic">The topic.</param>
    /// <param name="partition">The partition.</param>
    /// <param name="topicId">The topic's id: offsets of an earlier topic of the same name do not count. Zero for any topic.</param>
    public bool IsPending(string groupId, string topic, int partition, Uuid topicId = default)
    {
        foreach (OffsetMap pending in PendingOf(groupId))
        {
            if (pending.TryGet(groupId, topic, partition, out CommittedOffset? offset) && !offset.IsOfAnotherTopic(topicId))
                return true;
        }

        return false;
    }

    /// <summary>
    /// Returns whether a partition has an offset, committed or of an open transaction, that belongs to another topic of the same name.
    /// </summary>
    public bool HasOffsetOfAnotherTopic(string groupId, TopicPartition partition, Uuid topicId) =>
        PendingOf(groupId)
            .Prepend(Committed)
            .Any(offsets =>
                offsets.TryGet(groupId, partition.Topic, partition.Partition, out CommittedOffset? offset)
                && offset.IsOfAnotherTopic(topicId)
            );

    /// <summary>Returns the partitions for which a group has committed or pending offsets, without duplicates.</summary>
    public IEnumerable<TopicPartition> Partitions(string groupId)
    {
        foreach (var (partition, _) in Committed.Offsets(groupId))
            yield return partition;
        var seen = new HashSet<TopicPartition>();
        foreach (OffsetMap pending in PendingOf(groupId))
        {
            foreach (var (partition, _) in pending.Offsets(groupId))
            {
                if (!Committed.TryGet(groupId, partition.Topic, partition.Partition, out _) && seen.Add(partition))
                    yield return partition;
            }
        }
    }

    /// <summary>Returns the partitions of some topics for which groups have committed or pending offsets, in order.</summary>
    public IEnumerable<(string GroupId, TopicPartition Partition)> OfTopics(IReadOnlySet<string> names) =>
        pendingByProducer
            .Values.Prepend(Committed)
            .SelectMany(offsets => offsets.OfTopics(names))
            .Distinct()
            .OrderBy(static entry => entry.GroupId, StringComparer.Ordinal)
            .ThenBy(static entry => entry.Partition.Topic, StringComparer.Ordinal)
            .ThenBy(static entry => entry.Partition.Partition);

    // The offsets of open transactions are looked up for each partition of a group, and there may be thousands of transactions.
    private IEnumerable<OffsetMap> PendingOf(string groupId) =>
        pendingByGroup.TryGetValue(groupId, out SortedDictionary<long, OffsetMap>? pending) ? pending.Values : [];

    private void Open(ProducerId producer, OffsetMap pending)
    {
        pendingByProducer.Add(producer, pending);
        pendingBytes += pending.Bytes;
        foreach (string groupId in pending.Groups)
            Link(producer, pending, groupId);
    }

    private void Link(ProducerId producer, OffsetMap pending, string groupId)
    {
        if (!pendingByGroup.TryGetValue(groupId, out SortedDictionary<long, OffsetMap>? ofGroup))
            pendingByGroup.Add(groupId, ofGroup = []);
        ofGroup[producer] = pending;
    }

    private void Close(ProducerId producer, OffsetMap pending)
    {
        pendingByProducer.Remove(producer);
        pendingBytes -= pending.Bytes;
        foreach (
            (string groupId, SortedDictionary<long, OffsetMap> ofGroup) in pendingByGroup
                .Where(entry => entry.Value.ContainsKey(producer))
                .ToList()
        )
        {
            ofGroup.Remove(producer);
            if (ofGroup.Count == 0)
                pendingByGroup.Remove(groupId);
        }
    }
}
