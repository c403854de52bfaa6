using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Storage;
using Moldau.Storage.Integrity;
using Moldau.Storage.Repairs;

namespace Moldau.Broker.Partitions;

/// <summary>Contains what requests and the suspension of replicas need to know about damage in a replica. Thread-safe.</summary>
internal sealed class ReplicaDamage(PartitionLog log)
{
    private volatile SentRecords[] sent = [];
    private volatile (long From, long To, LeaderEpoch Epoch)[] givenUp = [];

    /// <summary>Gets whether the log has damaged ranges. A new one wakes all watchers of the partition.</summary>
    public bool Exists => log.Damage.Count > 0;

    /// <summary>Gets or sets the ranges of which no copy is left.</summary>
    public DamagedRange[] Lost
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    } = [];

    /// <summary>Gets or sets whether this node should hand the leadership to a replica that has an intact copy.</summary>
    public bool WantsOtherLeader
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>
    /// Returns the error for a client whose read from an offset has met damage. Clients try again after KAFKA_STORAGE_ERROR, and pass
    /// CORRUPT_MESSAGE on to the application.
    /// </summary>
    public ErrorCode ErrorAt(long offset)
    {
        // A read_committed reader may be held before the damage, by a transaction whose marker is in it.
        DamagedRange? next = log.Damage.FirstOrDefault(range => range.To > offset);
        return next is not null && Array.Exists(Lost, range => range.Overlaps(next.From, next.To))
            ? ErrorCode.CorruptMessage
            : ErrorCode.KafkaStorageError;
    }

    /// <summary>
    /// Returns whether a batch of a client has to wait for a repair, because its sequence number cannot be checked before. It could be
    /// appended twice, or be refused for good.
    /// </summary>
    public bool MustWait(ReadOnlySpan<byte> records)
    {
        if (!log.HasIncompleteProducers || Lost.Length > 0)
            return false;
        var batches = new RecordBatchEnumerator(records);
        return batches.MoveNext() && batches.Current.HasProducerId;
    }

    /// <summary>Returns whether the epoch of the record at an offset is not known until the record is repaired.</summary>
    public bool AwaitsEpochAt(long offset) => log.MayLackEpochAt(offset) && AwaitsRepairAt(offset);

    /// <summary>Returns whether the record at an offset is damaged, and a copy of it may still be found.</summary>
    public bool AwaitsRepairAt(long offset) => IsDamaged(offset) && ErrorAt(offset) == ErrorCode.KafkaStorageError;

    /// <summary>Called before a leader replaces records that are not committed by a gap. Their producers may still be waiting.</summary>
    public void GiveUp(long from, long to, LeaderEpoch epoch) => givenUp = [.. givenUp, (from, to, epoch)];

    /// <summary>Returns whether the record that was appended at an offset in an epoch has been given up.</summary>
    public bool WasGivenUp(long offset, LeaderEpoch epoch)
    {
        foreach ((long from, long to, LeaderEpoch latest) in givenUp)
        {
            if (from <= offset && offset < to && epoch <= latest)
                return true;
        }

        return false;
    }

    /// <summary>Called when a follower is sent records from an offset on.</summary>
    public void Sent(int follower, long offset)
    {
        // Of two followers that are added at once, one may have to be added again by its next fetch.
        if (Find(follower) is not { } known)
            sent = [.. sent, known = new SentRecords(follower)];
        Volatile.Write(ref known.Offset, offset);
    }

    /// <summary>Called before a follower's fetch is read. If it asks again for what it was sent, it may have refused a batch.</summary>
    public void Fetching(int follower, long offset)
    {
        if (Find(follower) is { } known && Volatile.Read(ref known.Offset) == offset)
            log.Distrust((Offset)offset, (Offset)(offset + 1));
    }

    private bool IsDamaged(long offset) => log.Damage.Any(range => range.Overlaps(offset, offset + 1));

    private SentRecords? Find(int follower)
    {
        foreach (SentRecords each in sent)
        {
            if (each.Follower == follower)
                return each;
        }

        return null;
    }

    private sealed class SentRecords(int follower)
    {
        public long Offset = -1;

        public int Follower => follower;
    }
}
