using Moldau.Broker.Partitions;
using Moldau.Insight;
using Moldau.Metadata.Configuration;
using Moldau.Mirroring.Service.Coordinating;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Replication;
using Moldau.Runtime.Files;
using Moldau.Storage;
using Moldau.Storage.Integrity;

namespace Moldau.Mirroring.Service.Copying;

/// <summary>
/// Copies one partition for as long as this node leads it in one epoch. Thread-safe: a lock guards the state and is never held during IO.
/// The log refuses an append that another has overtaken.
/// </summary>
/// <param name="host">The broker.</param>
/// <param name="topic">The topic.</param>
/// <param name="partition">The replica.</param>
/// <param name="epoch">The epoch in which this node leads.</param>
/// <param name="changed">Called when the position has to be saved.</param>
internal sealed class PartitionCopy(MirrorHost host, MirrorTopic topic, IPartition partition, LeaderEpoch epoch, Action changed)
{
    private readonly Lock gate = new();
    private readonly CopyLag lag = new();

    // Null until the coordinator has answered. Nothing is appended while the two differ.
    private CopyPosition? position,
        saved;
    private (string Reason, long SinceMs)? problem;
    private long sourceStart,
        idleUntilMs,
        savedAtMs;
    private int appending;
    private bool isOutOfRange;
    private long? olderLeaderSinceMs;

    private Continuity continuity = new(null, -1);

    // A log start of the source that is not followed yet.
    private (long Start, long SeenMs) trim;

    public PartitionKey Key { get; } = new(topic.Id.ToString(), partition.Name.Partition);

    public TopicPartition Name => partition.Name;

    public MirrorSource Source => topic.Source;

    public IPartition Partition => partition;

    public LeaderEpoch Epoch => epoch;

    /// <summary>Gets the source's epoch of the last copied record, and the offset after it.</summary>
    public (int Epoch, long LogEnd) Last
    {
        get
        {
            long logEnd = partition.LogEndOffset;
            lock (gate)
                return (position?.EpochAt(logEnd - 1) ?? -1, logEnd);
        }
    }

    /// <summary>Gets whether the copy has its first offset.</summary>
    public bool IsBegun => position is { IsBegun: true };

    /// <summary>Gets whether the source's last answer was applied. Otherwise a fetch session must not leave the partition out.</summary>
    public bool IsInformed { get; private set; }

    /// <summary>Gets whether nothing can be appended before the coordinator has answered.</summary>
    public bool IsWaitingForCoordinator => position is null || !IsSaved;

    /// <summary>Returns what to tell the coordinator; null if there is nothing. A stopped partition asks whether it has consent.</summary>
    public PositionUpdate? NextUpdate(long nowMs)
    {
        lock (gate)
        {
            if (position is null || (IsSaved && position.Stop is { IsAccepted: false } && partition.Config.WriteMode == WriteMode.Mirror))
                return new PositionUpdate(Key, epoch, null);
            CopyProgress progress = lag.Progress;
            TimeSpan interval =
                position.Progress.SourceEnd == progress.SourceEnd && position.Progress.CompleteTo == progress.CompleteTo
                    ? Limits.IdleProgressInterval
                    : Limits.ProgressInterval;
            bool isDue = progress != position.Progress && nowMs - savedAtMs >= interval.TotalMilliseconds;
            return IsSaved && !isDue ? null : new PositionUpdate(Key, epoch, position with { Progress = progress });
        }
    }

    /// <summary>Takes the coordinator's answer to an update.</summary>
    public void Recorded(PositionUpdate update, CopyPosition recorded, long nowMs)
    {
        CopyPosition? first = position is null ? Fitted(CopyRules.Loaded(recorded)) : null;
        lock (gate)
        {
            savedAtMs = nowMs;
            if (first is not null)
            {
                (position, saved) = (first, recorded);
                // The log may have lost its end since.
                lag.Restart(
                    recorded.Progress.CompleteTo <= partition.LogEndOffset ? recorded.Progress : new(recorded.Progress.SourceEnd, 0, 0)
                );
            }
            else if (update.Position is null ? IsSaved : update.Position == position! with { Progress = update.Position.Progress })
            {
                position = saved = update.Position ?? recorded;
            }

            if (!IsSaved)
                changed();
        }
    }

    /// <summary>Returns what the partition needs from a leader of the source, and the offset to fetch.</summary>
    public (CopyNeed Need, long Offset) NeedOf(int sourceEpoch, object connection, long nowMs)
    {
        long logEnd = partition.LogEndOffset,
            committed = partition.HighWatermark;
        // Each response for it would stay in memory until the disk answers.
        if (partition.Check(ReplicaUse.Buffer).IsRefused)
            return (CopyNeed.Nothing, logEnd);
        bool isAhead = committed < logEnd && partition.Reader.BytesBetween(committed, logEnd) >= Limits.UncommittedBytes;
        lock (gate)
        {
            if (!ReferenceEquals(connection, continuity.Connection) || sourceEpoch != continuity.SourceEpoch)
                (continuity, IsInformed) = (new Continuity(connection, sourceEpoch), false);
            CopyNeed need =
                position is null || position.Stop is { IsAccepted: false } || nowMs < idleUntilMs ? CopyNeed.Nothing
                : !IsSaved || isAhead || appending > 0 ? CopyNeed.Soon
                : !continuity.IsValidated && position.EpochAt(logEnd - 1) >= 0 ? CopyNeed.Validation
                : position.Start < 0 || position.Stop is not null || isOutOfRange ? CopyNeed.Range
                : CopyNeed.Records;
            if (need == CopyNeed.Records)
                (continuity.IsValidated, continuity.IsCompared) = (true, continuity.IsCompared || logEnd <= position!.SkipTo);
            return (need, continuity.IsCompared ? Math.Max(logEnd, position?.SkipTo ?? 0) : logEnd - 1);
        }
    }

    /// <summary>Takes the answer of the source's leader in an epoch about the end of an earlier one, and its first offset.</summary>
    public void Validated(int sourceEpoch, long logEnd, int answeredEpoch, long epochEnd, long first) => Decide(logEnd, known =>
        {
            olderLeaderSinceMs = null;
            CopyPosition next = CopyRules.Validated(known, logEnd, answeredEpoch, epochEnd);
            if (ReferenceEquals(next, known) && first >= logEnd && sourceEpoch != answeredEpoch)
                next = CopyRules.Forgotten(known, logEnd, first);
            // A topic that is created again has the same epochs, so they are evidence only with a topic id.
            if (ReferenceEquals(next, known) && sourceEpoch == continuity.SourceEpoch)
                (continuity.IsValidated, continuity.IsConfirmed) = (true, Source.TopicId != Uuid.Zero);
            return next;
        });

    /// <summary>
    /// Notes that the source's leader is older than the last copied record, and stops the copy if that lasts. Without topic ids, a topic
    /// that was created again shows in no other way. Returns whether it has lasted.
    /// </summary>
    public bool StopsAtOlderLeader(long logEnd)
    {
        long nowMs = host.NowMs;
        lock (gate)
        {
            if (nowMs - (olderLeaderSinceMs ??= nowMs) < Limits.OlderLeaderTime.TotalMilliseconds)
                return false;
        }

        Decide(logEnd, known => CopyRules.Restarted(known, logEnd));
        return true;
    }

    /// <summary>Notes that the source does not tell where its epochs end, which leaves the comparison of the last record.</summary>
    public void SkipValidation(int sourceEpoch)
    {
        lock (gate)
            continuity.IsValidated |= sourceEpoch == continuity.SourceEpoch;
    }

    /// <summary>Notes the end in an answer, and returns whether its records may use schemas that are not copied.</summary>
    public bool NeedsSchemas(in FetchedPartition fetched)
    {
        long from = partition.LogEndOffset;
        lock (gate)
        {
            lag.Saw(fetched.End);
            from = Math.Max(from, continuity.SchemasTo);
        }

        return fetched.Reaches(from);
    }

    /// <summary>Returns whether an answer has records that may be newer than a sweep of the registry.</summary>
    public bool IsUnswept(in FetchedPartition fetched, long sweptAtMs)
    {
        (long from, long nowMs) = (partition.LogEndOffset, host.NowMs);
        lock (gate)
            from = Math.Max(from, continuity.Covers(fetched) ? continuity.SweptTo(fetched.End, nowMs, sweptAtMs) : 0);
        return fetched.Reaches(from);
    }

    /// <summary>Notes that the schemas were copied after an answer. That covers all records up to its high watermark.</summary>
    public void HasSchemasFor(in FetchedPartition fetched)
    {
        lock (gate)
        {
            if (continuity.Covers(fetched))
                continuity.SchemasTo = fetched.End;
        }
    }

    /// <summary>Notes why fetched records are not appended yet.</summary>
    public void Delayed(string reason)
    {
        lock (gate)
            problem = (reason, problem?.SinceMs ?? host.NowMs);
    }

    /// <summary>Takes the range of the source's log.</summary>
    public void Located(long logEnd, long first, long end, bool isByTime)
    {
        bool isContradiction = false;
        Decide(logEnd, known =>
        {
            CopyPosition next = CopyRules.Located(known, logEnd, first, end, isByTime);
            bool isLastDeleted = !continuity.IsCompared && first == logEnd;
            isContradiction = ReferenceEquals(next, known) && !isLastDeleted;
            (continuity.IsCompared, isOutOfRange) = (continuity.IsCompared || isLastDeleted, false);
            lag.Saw(end);
            return next;
        });
        // Apache Kafka does so for a remote segment that is missing.
        if (isContradiction)
            Failed($"the source refuses an offset as out of range, although it lists the offsets from {first} to {end}");
    }

    /// <summary>Notes that the source does not have the fetch offset.</summary>
    public void OutOfRange()
    {
        lock (gate)
            isOutOfRange = true;
    }

    /// <summary>Takes an answer without records. Returns whether only the last copied one is missing, as after compaction.</summary>
    public bool SkipsComparison(in FetchedPartition empty)
    {
        if (empty.End != partition.LogEndOffset || empty.FetchOffset != empty.End - 1)
            return false;
        lock (gate)
            return continuity.IsCompared = true;
    }

    /// <summary>Notes why nothing can be copied at the moment. The partition rests, and is then compared again.</summary>
    public void Failed(string reason)
    {
        long nowMs = host.NowMs;
        lock (gate)
        {
            (problem, IsInformed) = ((reason, problem?.SinceMs ?? nowMs), false);
            continuity = new Continuity(null, -1);
            idleUntilMs = nowMs + (long)Limits.Backoff.TotalMilliseconds;
        }
    }

    /// <summary>Forgets the last problem, since nothing is tried while the mirror is paused.</summary>
    public void Paused()
    {
        lock (gate)
            problem = null;
    }

    /// <summary>Notes that a response has nothing new for the partition.</summary>
    public void Unchanged(long sentMs)
    {
        lock (gate)
        {
            if (IsInformed)
                Advance(lag.Progress.SourceEnd, sentMs);
        }
    }

    /// <summary>Appends what the source has returned. May wait for the disk.</summary>
    /// <param name="fetched">The answer.</param>
    /// <param name="tombstoneMs">The source's <c>delete.retention.ms</c>; null if it is unknown.</param>
    /// <returns>False if nothing was done because that value is needed.</returns>
    public bool Append(FetchedPartition fetched, long? tombstoneMs)
    {
        IsInformed = false;
        try
        {
            long logEnd = partition.LogEndOffset;
            FetchedRun run = FetchedRun.Read(fetched.Records, fetched.FetchOffset);
            if (run.From < logEnd || fetched.FetchOffset < logEnd)
            {
                if (fetched.FetchOffset < logEnd - 1 || !Compare(fetched, run, logEnd - 1))
                    return true;
                fetched = fetched with { FetchOffset = Math.Max(fetched.FetchOffset, logEnd) };
                run = FetchedRun.Read(run.Bytes, fetched.FetchOffset);
                // A source that builds its batches for each fetch begins them anywhere.
                if (run.From < logEnd)
                    run = FetchedRun.Read(CopiedBatch.Cut(run.Bytes, logEnd), fetched.FetchOffset);
            }

            return Append(fetched, run, logEnd, tombstoneMs);
        }
        catch (Exception unreadable) when (unreadable is RecordFormatException or DiskException)
        {
            Failed(unreadable.Message);
            return true;
        }
    }

    /// <summary>Returns the offset below which the records should be deleted; null if they are. An open transaction stays.</summary>
    /// <param name="seenBeforeMs">The time up to which the trims of the source are followed; null to follow none.</param>
    public long? NextTrim(long? seenBeforeMs)
    {
        lock (gate)
        {
            if (trim.Start <= partition.LogStartOffset)
                trim = (sourceStart, host.NowMs);
            long followed = trim.SeenMs <= seenBeforeMs ? trim.Start : 0,
                start = Math.Min(Math.Max(IsBegun ? position!.Start : 0, followed), partition.LastStableOffset);
            return start > partition.LogStartOffset ? start : null;
        }
    }

    /// <summary>Takes the next step to end the copy of a sealed topic. May wait for the disk. Returns whether it has ended.</summary>
    public bool Seal(Ending? ending)
    {
        if (Volatile.Read(ref appending) > 0)
            return false;
        long logEnd = partition.LogEndOffset,
            nowMs = host.NowMs;
        List<ProducerInfo> open = OpenTransactions();
        long gap;
        lock (gate)
        {
            if (!IsCurrent(logEnd))
                return false;
            CopyPosition next = position!.WithAborts(open.Select(static each => CopiedBatch.Describe(each)));
            if (!(next.FinalEnd <= logEnd))
                next = next with { FinalEnd = logEnd };
            if (ending?.ResumesAt(Key.Partition, next.FinalEnd!.Value) is { } resumesAt && next.ResumesAt != resumesAt)
                next = next with { ResumesAt = resumesAt };
            gap = Math.Clamp(next.ResumesAt - logEnd ?? 0, 0, int.MaxValue);
            bool isWritten = open.Count == 0 && gap == 0,
                isSealed = isWritten && partition.Writer.CommitOf(logEnd, epoch) == ErrorCode.None;
            if (Change(next.IsSealed == isSealed ? next : next with { IsSealed = isSealed }) || isWritten)
                return IsSaved && isSealed;
            appending++;
        }

        byte[] batches =
            open.Count == 0
                ? GapBatch.Create(logEnd, logEnd + gap, epoch)
                : [.. open.SelectMany((each, index) => CopiedBatch.Abort(each, logEnd + index, epoch, nowMs))];
        if (Write([batches], WriteMode.Sealed) is { } failure)
            Failed(failure);
        return false;
    }

    /// <summary>Describes the partition.</summary>
    public PartitionStatus ToStatus(long nowMs)
    {
        long committed = partition.HighWatermark,
            stable = partition.LastStableOffset;
        lock (gate)
        {
            PartitionStatus recorded = ((position ?? new CopyPosition(epoch)) with { Progress = lag.Progress }).ToStatus(
                Key.Partition,
                host.NodeId,
                nowMs
            );
            return recorded with
            {
                CopiedEnd = Math.Min(committed, position?.FinalEnd ?? committed),
                StableEnd = stable,
                Problem =
                    position is null ? "its position has not been read yet"
                    : partition.Check(ReplicaUse.Buffer).Reason is { } obstacle ? obstacle
                    : problem is not null ? problem.Value.Reason
                    : committed < partition.LogEndOffset && !partition.Replicas.HasEnoughAfterAppend ? "too few replicas are in sync here"
                    : null,
            };
        }
    }

    /// <summary>Returns the problem that has lasted long enough to be an event; null if there is none.</summary>
    public string? LastingProblem(long nowMs)
    {
        lock (gate)
            return nowMs - problem?.SinceMs >= Limits.ProblemPatience.TotalMilliseconds ? problem!.Value.Reason : null;
    }

    /// <summary>Returns an event about this partition.</summary>
    public Occurrence Describe(EventKind kind, string reason) =>
        kind.Of(Name.Topic)
            .With(EventField.Mirror, Source.Mirror)
            .With(EventField.Partition, Name.Partition)
            .With(EventField.Reason, reason);

    private bool IsSaved => ReferenceEquals(position, saved);

    private bool IsCurrent(long logEnd) => position is not null && IsSaved && appending == 0 && logEnd == partition.LogEndOffset;

    private List<ProducerInfo> OpenTransactions() =>
        [.. partition.Writer.ActiveProducers().Where(static each => each.CurrentTransactionStartOffset >= 0)];

    // After an unclean election here, the log may end with records of an earlier leader than the one that has described their offsets.
    private CopyPosition Fitted(CopyPosition recorded)
    {
        return recorded.Epochs.All(Fits) ? recorded : recorded with { Epochs = [.. recorded.Epochs.Where(Fits)] };

        bool Fits(SourceEpoch entry) =>
            entry.RecordedIn == 0
            || Math.Max(entry.Offset, partition.LogStartOffset) >= partition.LogEndOffset
            || partition.Reader.EndOffsetForEpoch(new LeaderEpoch(entry.RecordedIn - 1))?.StartOffset != partition.LogEndOffset;
    }

    private bool Append(in FetchedPartition fetched, FetchedRun run, long logEnd, long? tombstoneMs)
    {
        (long stable, long nowMs) = (partition.LastStableOffset, host.NowMs);
        List<ProducerInfo> open = run.HasHoles || logEnd < fetched.FetchOffset ? OpenTransactions() : [];
        IReadOnlyList<int>? schemaIds = fetched.LacksSchemas ? SchemaIds.In([run.Bytes], SchemaIds.CountMax) : null;
        CopyFacts facts;
        CopyPosition known;
        lock (gate)
        {
            if (!IsCurrent(logEnd) || position!.Stop is not null || Math.Max(logEnd, position.SkipTo) != fetched.FetchOffset)
                return true;
            if (!continuity.Covers(fetched) || !continuity.IsCompared)
                return true;
            if (run.HasHoles && logEnd > position.Start && tombstoneMs is null)
                return false;
            // What is copied first cannot have missed a tombstone.
            if (logEnd <= position.Start)
                lag.Restart(new CopyProgress(fetched.End, 0, fetched.SentMs));
            lag.Fetched(logEnd, stable, fetched.End, fetched.SentMs);
            facts = new CopyFacts(logEnd, run, fetched.End, open, MayHaveMissed: nowMs - lag.Progress.CompleteAtMs >= tombstoneMs)
            {
                SourceStart = fetched.Start,
                HasRecentOpen = nowMs - lag.OpenSinceMs < tombstoneMs,
                IsUnconfirmed = !continuity.IsConfirmed,
                MissingSchemaIds = schemaIds,
            };
            if (Change(CopyRules.Fetched(known = position, facts)))
                return true;
            continuity.IsConfirmed = true;
            appending++;
        }

        Appended(fetched, Write(CopyRules.Appends(known, facts, nowMs), WriteMode.Mirror));
        return true;
    }

    private void Appended(in FetchedPartition fetched, string? failure)
    {
        if (failure is not null)
        {
            Failed(failure);
            return;
        }

        lock (gate)
        {
            long logEnd = partition.LogEndOffset;
            Advance(fetched.End, fetched.SentMs);
            (sourceStart, IsInformed) = (fetched.Start, logEnd >= fetched.FetchOffset);
            if (position!.IsCatchingUp && logEnd >= fetched.End && IsSaved)
                Change(position with { IsCatchingUp = false });
        }
    }

    // Takes an answer that should have the last copied record. Returns whether the rest of it can be appended.
    private bool Compare(FetchedPartition fetched, FetchedRun there, long last)
    {
        if (there.Bytes.IsEmpty)
        {
            // A source that has lost just that record answers without an error.
            lock (gate)
                isOutOfRange |= fetched.End <= last && !continuity.IsConfirmed;
            return false;
        }

        using PartitionRead here = partition.Reader.ReadBlocking(new ReadRange(last, last + 1, MaxBytes: 1) { IsValidated = true });
        if (here.Error is not (ErrorCode.None or ErrorCode.OffsetOutOfRange or ErrorCode.OffsetMovedToTieredStorage))
        {
            Failed($"the last copied record cannot be read here: {here.Error.KafkaName()}");
            return false;
        }

        bool? isReplaced = CopiedBatch.Differ(there.Bytes, here.Records.ToMemory(), last);
        Decide(last + 1, known =>
        {
            if (!continuity.Covers(fetched))
                return known;
            if (isReplaced == true)
                return CopyRules.Replaced(known, last + 1);
            (continuity.IsCompared, continuity.IsConfirmed) = (true, continuity.IsConfirmed || isReplaced == false);
            return known;
        });
        return isReplaced != true;
    }

    // An answer that arrives after the seal says nothing about a log that may end with markers of its own.
    private void Decide(long logEnd, Func<CopyPosition, CopyPosition> rule)
    {
        lock (gate)
        {
            if (partition.Config.WriteMode == WriteMode.Mirror && IsCurrent(logEnd) && position!.Stop is not { IsAccepted: false })
                Change(rule(position));
        }
    }

    // Returns whether the position has changed, and so has to be saved first.
    private bool Change(CopyPosition next)
    {
        CopyPosition last = position!;
        if (ReferenceEquals(next, last))
            return false;
        (position, IsInformed) = (next with { Revision = last.Revision + 1 }, false);
        if (next.Stop is { IsAccepted: false } stop && stop != last.Stop)
        {
            problem = null;
            host.Report(Describe(EventCatalog.MirrorStopped, stop.Reason).With(EventField.Offset, stop.Offset));
        }

        foreach (LostRange gap in next.Gaps.Skip(last.Gaps.Length))
            ReportLoss($"the offsets {gap.From} to {gap.To - 1} are left out");
        foreach (OpenTransaction each in next.Aborts.Skip(last.Aborts.Length))
            ReportLoss($"the transaction of producer {each.ProducerId} from offset {each.FirstOffset} is aborted");
        changed();
        return true;
    }

    private void ReportLoss(string reason) => host.Report(Describe(EventCatalog.MirrorLoss, reason));

    private void Advance(long sourceEnd, long sentMs)
    {
        lag.Advance(partition.LogEndOffset, sourceEnd, sentMs);
        (problem, olderLeaderSinceMs) = (null, null);
    }

    // Returns why an append has failed; null if none has.
    private string? Write(List<ReadOnlyMemory<byte>> appends, WriteMode mode)
    {
        try
        {
            foreach (ReadOnlyMemory<byte> batches in appends)
            {
                if (partition.Writer.AppendCopied(batches, epoch, mode) is { Error: not ErrorCode.None } refused)
                    return $"the log here refuses the records: {refused.Reason ?? refused.Error.KafkaName()}";
            }

            return null;
        }
        finally
        {
            lock (gate)
                appending--;
        }
    }
}
