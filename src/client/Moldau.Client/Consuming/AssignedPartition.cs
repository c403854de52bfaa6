using Moldau.Client.Admin;
using Moldau.Protocol;

namespace Moldau.Client.Consuming;

/// <summary>Represents the state of a partition that a consumer reads. Changed by the consumer's caller only, except for the lag.</summary>
internal sealed class AssignedPartition(TopicPartition partition, Uuid topicId = default)
{
    public TopicPartition Partition => partition;

    /// <summary>Gets what the partition waits for. Created on first use, because records of share groups have a partition each.</summary>
    public PartitionProgress Progress => field ?? Interlocked.CompareExchange(ref field, new(partition), null) ?? field;

    /// <summary>
    /// Gets or sets the topic id; zero until it is known. If the topic is deleted and created again, another instance replaces this one.
    /// </summary>
    public Uuid TopicId { get; set; } = topicId;

    /// <summary>Gets or sets whether a broker has accepted the position for <see cref="TopicId"/>.</summary>
    public bool IsTopicConfirmed { get; set; }

    /// <summary>Gets the offset of the next record to hand out; -1 until it has been looked up.</summary>
    public long Position { get; private set; } = -1;

    /// <summary>Gets the leader epoch of the last record that was handed out; -1 if unknown.</summary>
    public int PositionEpoch { get; private set; } = -1;

    /// <summary>Gets the offset to commit: the caller has finished all records before it. -1 while there is no position.</summary>
    public long Finished { get; private set; } = -1;

    /// <summary>Gets the leader epoch of the last finished record; -1 if unknown.</summary>
    public int FinishedEpoch { get; private set; } = -1;

    /// <summary>
    /// Gets the offset to look up while there is no position; null for the committed offset, or <see cref="ConsumerOptions.OffsetReset"/>
    /// if none is committed.
    /// </summary>
    public OffsetSpec? ResetTo { get; private set; }

    /// <summary>Gets whether the look-up is for a group without a committed offset.</summary>
    public bool BeginsGroup { get; private set; }

    /// <summary>
    /// Gets or sets the offset at which a group without a committed offset has begun, until an offset of the partition is committed; -1 if
    /// there is none.
    /// </summary>
    public long Start { get; private set; } = -1;

    /// <summary>Gets whether records wait until <see cref="Start"/> is committed, because another look-up would find a later offset.</summary>
    public bool AwaitsStart { get; private set; }

    /// <summary>Gets the position that was not in the log, while the start of the log is looked up; -1 at other times.</summary>
    public long OutOfRange { get; private set; } = -1;

    /// <summary>
    /// Gets the offset at which the group continues, with its leader epoch: the last committed one, or where the consumer began to read. An
    /// aborted transaction returns there. The offset is -1 until there is a position.
    /// </summary>
    public (long Offset, int Epoch) Settled { get; private set; } = (-1, -1);

    /// <summary>Gets whether records after <see cref="Settled"/> were handed out.</summary>
    public bool HasUnsettled { get; private set; }

    /// <summary>
    /// Gets a number that changes when the position is set, and when the partition is removed. Requests and fetched records with another
    /// number are outdated.
    /// </summary>
    public int Revision { get; private set; }

    public bool IsPaused { get; set; }

    /// <summary>
    /// Gets or sets whether the partition is being revoked: its offset is committed, and no record after it may be handed out.
    /// </summary>
    public bool IsBeingRevoked { get; set; }

    /// <summary>Gets or sets whether the consumer is not subscribed to the topic, although the group has assigned the partition.</summary>
    public bool IsUnsubscribed { get; set; }

    /// <summary>Gets whether no records are fetched or handed out at the moment.</summary>
    public bool IsHeld => IsPaused || IsBeingRevoked || IsUnsubscribed || AwaitsStart;

    /// <summary>Gets or sets whether a fetch is in progress.</summary>
    public bool IsFetching { get; set; }

    /// <summary>Gets or sets whether the last fetch got no response, and no other one has been sent.</summary>
    public bool HasLostSource { get; set; }

    /// <summary>Gets or sets the last fetched records that have not been handed out; null if there are none.</summary>
    public FetchedPartition? LastFetched { get; set; }

    /// <summary>Gets whether fetched records that follow the position have not been handed out yet.</summary>
    public bool HasFetched => LastFetched is { IsCurrent: true };

    /// <summary>
    /// Gets whether the next records can be fetched. While the caller handles the records of one fetch, another one is ahead, so that the
    /// caller does not wait for a round trip.
    /// </summary>
    public bool CanFetch => !IsFetching && (!HasFetched || LastFetched!.CanReadAhead);

    /// <summary>Gets the offset behind the fetched records, and the leader epoch of the last one; -1 if unknown.</summary>
    public (long Offset, int Epoch) NextFetch => HasFetched ? LastFetched!.End : (Position, PositionEpoch);

    /// <summary>Gets or sets when the next request for the partition may be sent after an error, as a timestamp of the clock.</summary>
    public long NotBefore { get; set; }

    /// <summary>
    /// Gets or sets since when the metadata is older than the epoch of <see cref="NextFetch"/>, as a timestamp of the clock; null if it is
    /// not.
    /// </summary>
    public long? OutdatedSince { get; set; }

    /// <summary>Gets or sets the replica to read from instead of the leader (KIP-392); null for the leader.</summary>
    public PreferredReplica? Preferred { get; set; }

    /// <summary>Gets or sets whether the leader must not name a preferred replica, because the last one lacks the position.</summary>
    public bool NeedsLeader { get; set; }

    /// <summary>Gets or sets the high watermark; -1 before the first fetch.</summary>
    public long HighWatermark { get; set; } = -1;

    /// <summary>Gets or sets whether a fetch has ended since <see cref="Telemetry.ConsumerLag"/> has reset this property.</summary>
    public bool WasFetched { get; set; }

    /// <summary>Gets or sets the high watermark that <see cref="Telemetry.ConsumerLag"/> has looked up; -1 if there is none.</summary>
    public long ListedEnd { get; set; } = -1;

    /// <summary>Gets or sets the last stable offset; -1 before the first fetch.</summary>
    public long LastStableOffset { get; set; } = -1;

    /// <summary>Gets whether the caller wants records, and those at the position are not stable yet.</summary>
    public bool IsAtOpenTransaction => !IsHeld && LastStableOffset >= 0 && Position >= LastStableOffset && Position < HighWatermark;

    /// <summary>Gets or sets the log start offset; -1 before the first fetch.</summary>
    public long LogStart { get; set; } = -1;

    /// <summary>Gets or sets what <see cref="Consumer.TakeGap"/> returns next.</summary>
    public LogGap? Gap { get; set; }

    /// <summary>Notes that the log has no record at the position.</summary>
    public void NoteGap(bool isCompacted)
    {
        if (Gap is not { } known || (known.IsCompacted && !isCompacted))
            Gap = new LogGap(Position, isCompacted, LogStart);
    }

    /// <summary>Sets the position. All records before it count as finished.</summary>
    public void SeekTo(long offset, int epoch = -1)
    {
        Rewind(offset, epoch);
        FinishAll();
        BeginsGroup = false;
        OutOfRange = -1;
        ForgetStart();
        if (!HasUnsettled)
            Settle(offset, epoch);
    }

    /// <summary>Notes that the group begins at the position.</summary>
    public void BeginGroup(bool awaitsCommit) => (Start, AwaitsStart) = (Position, awaitsCommit);

    /// <summary>Notes that the start needs no commit any more.</summary>
    public void ForgetStart() => (Start, AwaitsStart) = (-1, false);

    /// <summary>Looks up the start of the log, which tells whether the position is before it or beyond the end.</summary>
    public void ResetOutOfRange()
    {
        long position = Position;
        Reset(OffsetSpec.Earliest);
        OutOfRange = position;
    }

    /// <summary>Returns the leader epoch to commit with an offset; -1 if unknown.</summary>
    public int EpochAt(long offset) =>
        offset == Position ? PositionEpoch
        : offset == Finished ? FinishedEpoch
        : offset == Settled.Offset ? Settled.Epoch
        : -1;

    /// <summary>Notes the offset at which the group continues.</summary>
    public void Settle(long offset, int epoch)
    {
        Settled = (offset, epoch);
        // A loop returns one record after the other of those that were handed out together.
        HasUnsettled &= Position > offset;
    }

    /// <summary>Sets the position back, so that all records since <see cref="Settled"/> are handed out again.</summary>
    /// <returns>False if there were none.</returns>
    public bool TryRestart()
    {
        if (!HasUnsettled)
            return false;
        Rewind(Settled.Offset, Settled.Epoch);
        FinishAll();
        HasUnsettled = false;
        return true;
    }

    /// <summary>Sets the position back to a record that was handed out but not finished.</summary>
    public void Rewind(long offset, int epoch)
    {
        Position = offset;
        PositionEpoch = epoch;
        ResetTo = null;
        Revision++;
    }

    /// <summary>Clears the position, so that it is looked up.</summary>
    /// <param name="wanted">The offset to look up; null for the committed one.</param>
    /// <param name="beginsGroup">Whether the group has no committed offset.</param>
    public void Reset(OffsetSpec? wanted, bool beginsGroup = false)
    {
        SeekTo(-1);
        ResetTo = wanted;
        BeginsGroup = beginsGroup;
    }

    /// <summary>Moves the position forward, past offsets without records for the caller.</summary>
    public void Advance(long offset, int epoch)
    {
        Invariant.That(offset >= Position);
        Position = offset;
        if (epoch >= 0)
            PositionEpoch = epoch;
    }

    /// <summary>Moves the position behind a record that is handed out.</summary>
    public void HandOut(long offset, int epoch)
    {
        Advance(offset + 1, epoch);
        HasUnsettled = true;
    }

    /// <summary>Clears the leader epoch of the position, after which fetches do not detect a truncation.</summary>
    public void ForgetEpoch() => PositionEpoch = -1;

    /// <summary>Marks all records before an offset as finished.</summary>
    public void Finish(long offset, int epoch)
    {
        Finished = offset;
        FinishedEpoch = epoch;
    }

    /// <summary>Marks all records that were handed out as finished.</summary>
    public void FinishAll() => Finish(Position, PositionEpoch);

    /// <summary>
    /// Invalidates requests and fetched records, after the partition was removed from the consumer or belongs to another topic.
    /// </summary>
    public void Retire() => Revision++;
}
