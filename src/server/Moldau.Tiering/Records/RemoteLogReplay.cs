using System.Collections.Immutable;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Tiering.Records;

/// <summary>
/// Replays one partition of <c>__remote_log_metadata</c> into a <see cref="RemoteLog"/> for each partition that has segments, with Kafka's
/// rules for changes of state. No record makes it fail. Not thread-safe.
/// </summary>
public sealed class RemoteLogReplay
{
    /// <summary>
    /// Number of deleted segments that are remembered, so that a delayed retry of a first record does not bring its segment back. Such a
    /// record is at most a request's timeout late.
    /// </summary>
    private const int RememberedDeletions = 4096;

    private const sbyte PartitionDeletionFinished = 2;

    private readonly Dictionary<RemotePartition, Draft> drafts = [];
    private readonly HashSet<Uuid> deleted = [];
    private readonly Queue<Uuid> deletionOrder = new();

    /// <summary>Gets the logs as of the last <see cref="Publish"/>. None of them is empty.</summary>
    public ImmutableDictionary<RemotePartition, RemoteLog> Logs { get; private set; } = [];

    /// <summary>Replays the value of the next record. Returns null if it is a regular one.</summary>
    public OddRecord? Replay(ReadOnlyMemory<byte> value)
    {
        try
        {
            return RecordFraming.ReadRemoteLog(value, out _) switch
            {
                RemoteLogSegmentMetadataRecord whole => Add(whole),
                RemoteLogSegmentMetadataUpdateRecord change => Update(change),
                RemotePartitionDeleteMetadataRecord deletion => Delete(deletion),
                var other => Unreadable($"a {other.Schema.Name} names no partition"),
            };
        }
        catch (WireFormatException e)
        {
            return Unreadable(e.Message);
        }
    }

    /// <summary>
    /// Updates <see cref="Logs"/> with the records that were replayed since the last call. Returns the changed partitions.
    /// </summary>
    public IReadOnlyList<RemotePartition> Publish()
    {
        List<RemotePartition> changed = [];
        foreach (Draft draft in drafts.Values.Where(static draft => draft.Changes.Count > 0))
        {
            RemoteLog log = draft.Published.With(draft.Changes.Values);
            Logs = log.Segments.IsEmpty ? Logs.Remove(draft.Partition) : Logs.SetItem(draft.Partition, log);
            changed.Add(draft.Partition);
        }

        drafts.Clear();
        return changed;
    }

    private static OddRecord Unreadable(string reason) => new(OddRecordKind.Unreadable, reason);

    private static bool Allows(RemoteSegmentState from, RemoteSegmentState to) =>
        (from, to)
            is
                (RemoteSegmentState.CopyStarted, RemoteSegmentState.CopyFinished or RemoteSegmentState.DeleteStarted)
                or
                (RemoteSegmentState.CopyFinished, RemoteSegmentState.DeleteStarted)
                or
                (RemoteSegmentState.DeleteStarted, RemoteSegmentState.DeleteFinished);

    private static OddRecord Odd(RemotePartition partition, Uuid id, RemoteSegmentState? from, RemoteSegmentState to) =>
        new(
            from is null ? OddRecordKind.UnknownSegment
                : from == to ? OddRecordKind.Repeated
                : OddRecordKind.Disallowed,
            $"{to} for segment {id} of {partition}, whose state is {from?.ToString() ?? "not known"}"
        );

    private OddRecord? Add(RemoteLogSegmentMetadataRecord record)
    {
        RemoteLogSegmentMetadataRecord.TopicIdPartitionEntry owner = record.RemoteLogSegmentId.TopicIdPartition;
        Draft draft = DraftOf(new RemotePartition(owner.Id, owner.Name, owner.Partition));
        RemoteSegment segment = SegmentRecords.ToSegment(record, draft.Partition);
        if (SegmentRecords.Objection(segment) is { } reason)
            return Unreadable($"segment {segment.Id} of {draft.Partition} is invalid: {reason}");
        if (segment.State != RemoteSegmentState.CopyStarted)
            return Unreadable($"segment {segment.Id} of {draft.Partition} begins in the state {segment.State}");
        if (StateOf(draft, segment.Id) is { } known)
            return Odd(draft.Partition, segment.Id, known, segment.State);
        draft.Changes[segment.Id] = segment;
        return null;
    }

    private OddRecord? Update(RemoteLogSegmentMetadataUpdateRecord record)
    {
        RemoteLogSegmentMetadataUpdateRecord.TopicIdPartitionEntry owner = record.RemoteLogSegmentId.TopicIdPartition;
        Draft draft = DraftOf(new RemotePartition(owner.Id, owner.Name, owner.Partition));
        Uuid id = record.RemoteLogSegmentId.Id;
        var state = (RemoteSegmentState)record.RemoteLogSegmentState;
        if (state is not (RemoteSegmentState.CopyFinished or RemoteSegmentState.DeleteStarted or RemoteSegmentState.DeleteFinished))
            return Unreadable($"segment {id} of {draft.Partition} cannot be changed to the state {state}");
        RemoteSegmentState? before = StateOf(draft, id);
        bool isAllowed = before is { } from && Allows(from, state);
        // As in Kafka, a repeated change replaces the broker, the time and the custom metadata.
        if ((isAllowed || before == state) && draft.Find(id) is { } known)
        {
            draft.Changes[id] = known with
            {
                State = state,
                BrokerId = record.BrokerId,
                EventTimeMs = record.EventTimestampMs,
                CustomMetadata = record.CustomMetadata,
            };
        }

        // The first record of an unknown segment may still be on its way.
        if (state == RemoteSegmentState.DeleteFinished && (isAllowed || before is null))
            RememberDeleted(id);
        return isAllowed ? null : Odd(draft.Partition, id, before, state);
    }

    // As in Kafka, the earlier states of a partition's deletion change no segment.
    private OddRecord? Delete(RemotePartitionDeleteMetadataRecord record)
    {
        if (record.RemotePartitionDeleteState is < 0 or > PartitionDeletionFinished)
            return Unreadable($"the state {record.RemotePartitionDeleteState} of a partition's deletion is not known");
        if (record.RemotePartitionDeleteState != PartitionDeletionFinished)
            return null;
        Draft draft = DraftOf(
            new RemotePartition(record.TopicIdPartition.Id, record.TopicIdPartition.Name, record.TopicIdPartition.Partition)
        );
        foreach (RemoteSegment segment in draft.Published.With(draft.Changes.Values).Segments)
        {
            draft.Changes[segment.Id] = segment with { State = RemoteSegmentState.DeleteFinished };
            RememberDeleted(segment.Id);
        }

        return null;
    }

    private RemoteSegmentState? StateOf(Draft draft, Uuid id) =>
        deleted.Contains(id) ? RemoteSegmentState.DeleteFinished
        : draft.Find(id) is { State: not RemoteSegmentState.DeleteFinished } known ? known.State
        : null;

    private void RememberDeleted(Uuid id)
    {
        if (deleted.Add(id))
            deletionOrder.Enqueue(id);
        if (deletionOrder.Count > RememberedDeletions)
            deleted.Remove(deletionOrder.Dequeue());
    }

    private Draft DraftOf(RemotePartition partition)
    {
        if (drafts.TryGetValue(partition, out Draft? draft))
            return draft;
        draft = Logs.TryGetValue(partition, out RemoteLog? log)
            ? new Draft(log.Segments.Min!.Partition, log)
            : new Draft(partition, RemoteLog.Empty);
        drafts.Add(partition, draft);
        return draft;
    }

    /// <summary>Collects the changes of a log, which is much faster than making an immutable one for each record.</summary>
    private sealed record Draft(RemotePartition Partition, RemoteLog Published)
    {
        public Dictionary<Uuid, RemoteSegment> Changes { get; } = [];

        public RemoteSegment? Find(Uuid id) => Changes.GetValueOrDefault(id) ?? Published.Find(id);
    }
}
