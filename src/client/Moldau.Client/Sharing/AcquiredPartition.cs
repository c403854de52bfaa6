using Moldau.Client.Groups.Heartbeats;
using Moldau.Protocol;

namespace Moldau.Client.Sharing;

/// <summary>
/// Represents the records of one partition in one response, which the consumer has acquired. Guarded by the lock of the
/// <see cref="ShareFetcher"/>.
/// </summary>
/// <param name="id">The partition as the leader names it.</param>
/// <param name="name">The partition.</param>
/// <param name="leader">The leader that has delivered the records, and gets their acknowledgements.</param>
/// <param name="lockedUntil">When the lock of the records ends, as a timestamp of the clock.</param>
internal sealed class AcquiredPartition(TopicIdPartition id, TopicPartition name, ShareLeader leader, long lockedUntil)
{
    private readonly int session = leader.Session.Number;
    private readonly Queue<SharedRecord> waiting = new();
    private Stack<SharedRecord>? returned;

    // The offsets that the caller has got and not acknowledged, with the time since when it works on them; null after their last renewal.
    private readonly Dictionary<long, long?> open = [];

    // The offsets that were handed out since the last call of Leave, and those before it whose next renewal is their last.
    private readonly List<long> recent = [];
    private readonly List<long> left = [];

    public TopicIdPartition Id => id;

    public TopicPartition Name => name;

    public ShareLeader Leader => leader;

    /// <summary>Gets when the locks of the records end, as a timestamp of the clock.</summary>
    public long LockedUntil { get; private set; } = lockedUntil;

    /// <summary>Gets or sets why the leader has refused for good to renew the locks.</summary>
    public ErrorCode RenewalRefusal { get; set; }

    /// <summary>Gets whether the locks can be renewed.</summary>
    public bool CanRenew => leader.CanRenew && RenewalRefusal == ErrorCode.None;

    /// <summary>Gets whether there are records that the caller has not got yet.</summary>
    public bool HasWaiting => waiting.Count > 0 || returned is { Count: > 0 };

    /// <summary>Gets the offsets whose locks the consumer wants to keep: the records wait for the caller, or are being handled.</summary>
    public IEnumerable<long> Kept =>
        waiting
            .Concat(returned ?? [])
            .Select(static record => record.Offset)
            .Concat(open.Where(static each => each.Value is not null).Select(static each => each.Key));

    /// <summary>Gets whether the session has ended in which the records were acquired. The leader has released them then.</summary>
    public bool IsSessionLost => session != leader.Session.Number;

    /// <summary>Returns whether the records are still locked for the consumer. Otherwise they are delivered again.</summary>
    public bool IsLocked(long now) => !IsSessionLost && now < LockedUntil;

    /// <summary>Returns whether a record that the caller has got is locked, and its lock is renewed.</summary>
    public bool Holds(long offset, long now) => IsLocked(now) && open.GetValueOrDefault(offset) is not null;

    /// <summary>Calls <see cref="Touch"/> for all records that the caller has got.</summary>
    public void TouchAll(long now)
    {
        foreach (long offset in open.Keys.ToArray())
            Touch(offset, now);
    }

    /// <summary>Adds a record of the response.</summary>
    public void Add(in SharedRecord record) => waiting.Enqueue(record);

    /// <summary>Returns the next record for the caller.</summary>
    public SharedRecord HandOut(long now)
    {
        SharedRecord record = returned is { Count: > 0 } ? returned.Pop() : waiting.Dequeue();
        open[record.Offset] = now;
        recent.Add(record.Offset);
        return record;
    }

    /// <summary>Takes back a record that was not acknowledged. It is the next one to be handed out.</summary>
    public void PutBack(in SharedRecord record)
    {
        if (open.Remove(record.Offset))
            (returned ??= new()).Push(record);
    }

    /// <summary>
    /// Notes that the caller asks for further records. The locks of those that it has not acknowledged are renewed once more, so that it
    /// has a whole lock for them however long they have waited.
    /// </summary>
    public void Leave()
    {
        foreach (long offset in recent)
        {
            if (open.ContainsKey(offset))
                left.Add(offset);
        }

        recent.Clear();
    }

    /// <summary>Notes that the leader has renewed the locks of <see cref="Kept"/>.</summary>
    /// <param name="until">When they end now, as a timestamp of the clock.</param>
    public void MarkRenewed(long until)
    {
        LockedUntil = until;
        foreach (long offset in left.Where(open.ContainsKey))
            open[offset] = null;
        left.Clear();
    }

    /// <summary>Stops renewing the locks of records on which the caller has worked since a time or longer.</summary>
    /// <returns>The number of these records.</returns>
    public int GiveUp(long since)
    {
        long[] overdue = [.. open.Where(each => each.Value <= since).Select(static each => each.Key)];
        foreach (long offset in overdue)
            open[offset] = null;
        return overdue.Length;
    }

    /// <summary>Acknowledges a record.</summary>
    /// <returns>False if the caller has acknowledged the record already.</returns>
    public bool TryAcknowledge(long offset, Acknowledgement type, string? cause = null)
    {
        bool isOpen = type == Acknowledgement.Renew ? open.ContainsKey(offset) : open.Remove(offset);
        if (isOpen)
            Send(offset, (sbyte)type, cause);
        return isOpen;
    }

    /// <summary>Notes that the caller still works on a record, so that the time until <see cref="GiveUp"/> begins again.</summary>
    /// <param name="offset">The offset of the record.</param>
    /// <param name="since">When that time begins: now, or when the caller goes on with the record.</param>
    public void Touch(long offset, long since)
    {
        if (open.GetValueOrDefault(offset) is { } before)
            open[offset] = Math.Max(before, since);
    }

    /// <summary>Acknowledges an offset that the caller does not get.</summary>
    public void Skip(long offset, sbyte type) => Send(offset, type);

    /// <summary>Acknowledges all records that the caller has got and not acknowledged.</summary>
    public void AcknowledgeAll(Acknowledgement type)
    {
        foreach (long offset in open.Keys)
            Send(offset, (sbyte)type);
        open.Clear();
    }

    // The leader has released the records of a former session.
    private void Send(long offset, sbyte type, string? cause = null)
    {
        if (!IsSessionLost)
            leader.Acknowledge(id, offset, type, cause);
        else if (type != PendingAcknowledgements.Gap && type != (sbyte)Acknowledgement.Release)
            leader.NoteRefusal(name, ErrorCode.ShareSessionNotFound);
    }
}
