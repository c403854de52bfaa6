using Moldau.Broker.Partitions;
using Moldau.Mirroring;
using Moldau.Protocol;
using Moldau.Simulation.Tests.Clients;
using Moldau.Storage;

namespace Moldau.Simulation.Tests.Mirrors;

/// <summary>Represents a record that the destination has acknowledged to one of its own clients.</summary>
internal sealed record AcknowledgedRecord(Partition Partition, long Offset, string Key, bool IsTransactional)
{
    /// <summary>Gets or sets whether its transaction was committed; null while that is unknown.</summary>
    public bool? IsCommitted { get; set; }
}

/// <summary>Holds the logs of the destination and the status of the mirror against all that the source has ever had.</summary>
internal sealed class MirrorModel(MirrorSetup setup, Site source, Site destination)
{
    private readonly Dictionary<Partition, List<SourcePartition>> sources = [];
    private readonly Dictionary<Partition, (long Start, long End)> furthest = [];
    private readonly Dictionary<(string TopicId, int Partition), Audit> audits = [];
    private readonly Dictionary<(string TopicId, int Partition), long> promised = [];

    /// <summary>Gets what has occurred in this seed.</summary>
    public SortedSet<string> Seen { get; } = new(StringComparer.Ordinal);

    /// <summary>Gets the latest reading of each copy.</summary>
    public IReadOnlyDictionary<(string TopicId, int Partition), Audit> Audits => audits;

    /// <summary>Gets the topics for which the operator has sent a promotion or failover.</summary>
    public HashSet<string> Ordered { get; } = [];

    /// <summary>Gets a number for each topic that rises before and after the source deletes it.</summary>
    public Dictionary<string, int> Deletions { get; } = [];

    /// <summary>Gets the producer ids of the destination's transactional clients.</summary>
    public HashSet<long> OwnProducers { get; } = [];

    public List<AcknowledgedRecord> Acknowledged { get; } = [];

    /// <summary>Gets or sets the time from which the mirror copies.</summary>
    public long SinceMs { get; set; }

    /// <summary>Gets or sets whether the destination may have lost records of its own, by an unclean election.</summary>
    public bool MayHaveLost { get; set; }

    /// <summary>Gets whether the source has an open transaction. After an unclean election it may never end, and holds the point back.</summary>
    public bool HasHangingTransaction =>
        source.Partitions.Exists(each => source.Log(each) is { } log && log.LastStableOffset < log.HighWatermark);

    /// <summary>Returns the partitions that the source has had under a name.</summary>
    public List<SourcePartition> SourcesOf(Partition partition) => sources.GetValueOrDefault(partition) ?? (sources[partition] = []);

    /// <summary>Returns the highest log end that the destination has had under a name.</summary>
    public long FurthestOf(Partition partition) => furthest.GetValueOrDefault(partition).End;

    /// <summary>Returns the highest offset at which a copy has begun, or may be about to.</summary>
    public long LatestStartOf(Partition partition) =>
        SourcesOf(partition)
            .SelectMany(each =>
                each.Histories.Select(history =>
                    Math.Max(each.Start, history.FindLastIndex(record => record.Content.TimestampMs < SinceMs) + 1)
                )
            )
            .Append(furthest.GetValueOrDefault(partition).Start)
            .Max();

    /// <summary>Returns whether the source has had only one partition of a name, and neither side has lost records of it.</summary>
    public bool IsIntact(Partition partition) =>
        !MayHaveLost && !Deletions.ContainsKey(partition.Topic) && (!setup.IsSourceUnclean || SourcesOf(partition) is [{ LostFrom: null }]);

    public void LookAtSource(HostedPartition leader)
    {
        List<SourcePartition> all = SourcesOf(NameOf(leader));
        if (all.Find(each => each.TopicId == leader.TopicId) is not { } known)
            all.Add(known = new SourcePartition(leader.TopicId));
        known.Look(leader);
    }

    public void LookAtDestination(HostedPartition leader)
    {
        (long start, long end) = furthest.GetValueOrDefault(NameOf(leader));
        furthest[NameOf(leader)] = (Math.Max(start, leader.LogStartOffset), Math.Max(end, leader.LogEndOffset));
    }

    /// <summary>Notes what the source had committed before a topic's promotion was decided.</summary>
    public void Promise(TopicStatus topic, Dictionary<Partition, long> ends)
    {
        foreach ((Partition partition, long end) in ends.Where(each => each.Key.Topic == topic.Name))
            promised[(topic.Id, partition.Index)] = end;
    }

    /// <summary>Reads the copies that have changed. A difference that a report could explain waits for <see cref="Check"/>.</summary>
    public void AuditCopies()
    {
        foreach (HostedPartition leader in source.Nodes.SelectMany(Site.LedBy))
            LookAtSource(leader);
        foreach (Partition partition in destination.Partitions)
        {
            if (destination.Log(partition) is not { } log)
                continue;
            (string, int) key = (log.TopicId.ToString(), partition.Index);
            object state = (
                log.Leadership,
                log.LogStartOffset,
                log.LastStableOffset,
                log.HighWatermark,
                log.SizeInBytes,
                log.Config.WriteMode,
                SourcesOf(partition).Sum(static each => each.Histories.Count)
            );
            if (
                state.Equals(audits.GetValueOrDefault(key)?.State)
                || LoggedRecord.Read(log, log.LogStartOffset, log.HighWatermark, AbortedLookup.All) is not { } records
            )
                continue;
            CopiedLog copy = CheckOwnRecords(partition, log, records);
            List<(List<LoggedRecord> History, List<Discrepancy> Found)> results =
            [
                .. from each in SourcesOf(partition)
                from history in each.Histories
                select (history, new CopyAudit(setup, copy, each, history).Run()),
            ];
            audits[key] = new Audit(state, log.Leadership.Leader.Value, results);
            Require(partition, results.Select(static each => each.Found), static each => each.IsReported is not null);
        }
    }

    /// <summary>Checks a status that was asked for after the last <see cref="AuditCopies"/>.</summary>
    public void Check(MirrorStatus status)
    {
        foreach (HostedPartition leader in source.Nodes.SelectMany(Site.LedBy))
            LookAtSource(leader);
        foreach (
            (TopicStatus topic, PartitionStatus each) in status.Topics.SelectMany(static topic =>
                topic.Partitions.Select(each => (topic, each))
            )
        )
        {
            var partition = new Partition(topic.Name, each.Partition);
            CheckReports(partition, each);
            bool isEnded = topic.State is TopicState.Promoted or TopicState.FailedOver;
            if (isEnded)
                Seen.Add($"{topic.State}");
            RequireReports(topic, each, audits.GetValueOrDefault((topic.Id, each.Partition)));
            if (
                topic.State == TopicState.Promoted
                && IsIntact(partition)
                && each.CopiedEnd < promised.GetValueOrDefault((topic.Id, each.Partition))
            )
                throw new BrokenPromiseException($"{partition} was promoted at offset {each.CopiedEnd}, when the source had more");
        }
    }

    /// <summary>Checks that a plan accounts for what the copies lacked before it was asked for, as a status does.</summary>
    public void Check(MirrorPlan plan, IReadOnlyDictionary<(string TopicId, int Partition), Audit> before)
    {
        foreach (TopicStatus topic in plan.Topics.Select(static each => each.Status))
        {
            foreach (PartitionStatus each in topic.Partitions)
            {
                RequireReports(topic, each, before.GetValueOrDefault((topic.Id, each.Partition)));
                if (each.Gaps.Count > 0)
                    Seen.Add("gap in a plan");
            }
        }
    }

    /// <summary>Returns what is neither copied nor reported after the last fault and write; null if nothing is.</summary>
    public string? FindTrouble(MirrorStatus status)
    {
        if (status.Problem is not null)
            return $"the mirror has a problem: {status.Problem}";
        foreach (Partition partition in source.Partitions)
        {
            TopicStatus? topic = status.Topics.FirstOrDefault(each => each.Name == partition.Topic);
            bool isEnded = topic?.State is TopicState.Promoted or TopicState.FailedOver;
            bool isListed = status.NotCopied.Any(each => each.Kind == CopiedKind.Topic && each.Name == partition.Topic);
            // The source may get topics and partitions after the ending.
            if (isListed && (topic is null ? status.IsEnded : isEnded && partition.Index >= topic.Partitions.Count))
                continue;
            string? trouble =
                topic?.Partitions.ElementAtOrDefault(partition.Index) is not { } reported ? "is neither copied nor listed as not copied"
                : source.Log(partition) is not { } original || destination.Log(partition) is not { } copy ? "has no leader"
                : isEnded
                && !isListed
                && reported.UnconfirmedTo == 0
                && !MayBeRecreatedUnseen(partition)
                && IsOfAnotherTopic(topic, partition, original)
                    ? "is of another topic at the source, which is not listed"
                : isEnded ? FindAfterEnding(partition, topic.State, reported, original, copy)
                : status.IsEnded ? $"is {topic.State}, although the whole mirror has ended"
                : FindBehind(partition, topic, reported, original, copy);
            if (trouble is not null)
                return $"{partition} {trouble}";
        }

        bool isFollowing = status.Topics.Any(static each => each.EndedAt is null) && !HasHangingTransaction;
        return isFollowing && !(status.Point!.AgeMs < 10_000) ? $"the point is held back: {string.Join(", ", status.Point.Holds)}" : null;
    }

    private static Partition NameOf(HostedPartition log) => new(log.Name.Topic, log.Name.Partition);

    // A partition with a problem may be described by an older position.
    private static void RequireReports(TopicStatus topic, PartitionStatus status, Audit? audit)
    {
        bool isEnded = topic.State is TopicState.Promoted or TopicState.FailedOver;
        if (
            audit is not null
            && (isEnded || (status.Problem is null && status.Stop?.Kind != StopKind.Recreated && status.Leader == audit.Leader))
        )
            Require(new Partition(topic.Name, status.Partition), audit.Results.Select(static result => result.Found), found =>
                found.IsReported?.Invoke(status) == true
            );
    }

    // The copy has to agree with one history. The message is about the latest of those that have its records, if there is one.
    private static void Require(Partition partition, IEnumerable<List<Discrepancy>> byHistory, Func<Discrepancy, bool> isExcused)
    {
        Discrepancy?[] left = [.. byHistory.Select(found => found.Find(each => !isExcused(each))).Reverse()];
        if (left.Length > 0 && !left.Contains(null))
            throw new BrokenPromiseException($"the copy of {partition} {left.MinBy(static each => each!.IsMismatch)!.Text}");
    }

    private bool MayBeRecreatedUnseen(Partition partition) =>
        setup.SourceLacks.HasFlag(Lacks.TopicIds) && Deletions.ContainsKey(partition.Topic);

    private bool IsOfAnotherTopic(TopicStatus topic, Partition partition, HostedPartition original) =>
        audits.GetValueOrDefault((topic.Id, partition.Index)) is { } audit
        && audit
            .Results.Where(result =>
                SourcesOf(partition).Exists(each => each.TopicId == original.TopicId && each.Histories.Contains(result.History))
            )
            .All(static result => result.Found.Exists(static each => each.IsMismatch));

    private string? FindBehind(
        Partition partition,
        TopicStatus topic,
        PartitionStatus reported,
        HostedPartition original,
        HostedPartition copy
    )
    {
        if (topic.State != TopicState.Copying || reported.Problem is not null)
            return $"is {topic.State}: {reported.Stop?.Reason ?? reported.Problem}";
        if (
            copy.HighWatermark != original.LogEndOffset
            || reported.CopiedEnd != copy.HighWatermark
            || reported.LagRecords != 0
            || !(reported.LagMs < 5000)
        )
            return $"is copied to offset {copy.HighWatermark} of {original.LogEndOffset}, and says {reported}";
        if (!setup.KeepsMore && !HasHangingTransaction && copy.LogStartOffset < original.LogStartOffset)
            return $"begins at offset {copy.LogStartOffset}, and the source at {original.LogStartOffset}";
        if (original.LastStableOffset == original.LogEndOffset && copy.LastStableOffset < copy.HighWatermark)
            return $"has an open transaction from offset {copy.LastStableOffset}, and the source has none";
        List<LoggedRecord> current = SourcesOf(partition).Find(each => each.TopicId == original.TopicId)!.Histories[^1];
        List<Discrepancy>? found = audits
            .GetValueOrDefault((topic.Id, partition.Index))
            ?.Results.Find(each => each.History == current)
            .Found;
        return found is null ? "has not been read" : found.Find(each => each.IsReported?.Invoke(reported) != true)?.Text;
    }

    private string? FindAfterEnding(
        Partition partition,
        TopicState state,
        PartitionStatus reported,
        HostedPartition original,
        HostedPartition copy
    )
    {
        if (copy.LastStableOffset < copy.HighWatermark && !MayHaveLost)
            return $"has an open transaction from offset {copy.LastStableOffset}";
        long late = Math.Max(0, original.LogEndOffset - Math.Max(reported.Start, reported.CopiedEnd));
        if (reported.LateRecords > 0)
            Seen.Add("late writes");
        // Late writes count from the promotion, although some may be copied before the seal.
        bool isReported = state == TopicState.Promoted ? reported.LateRecords >= late : reported.LateRecords == late;
        return IsIntact(partition) && !isReported ? $"has {late} late offsets at the source, and says {reported}" : null;
    }

    // Reports must be true.
    private void CheckReports(Partition partition, PartitionStatus status)
    {
        List<SourcePartition> all = SourcesOf(partition);
        long start = all.Select(static each => each.Start).DefaultIfEmpty().Max();
        if (status.Start > start && !all.Exists(each => each.Histories.Any(history => IsSkipped(each, history))))
            throw new BrokenPromiseException($"the copy of {partition} begins at offset {status.Start} without a cause");
        if (status.Gaps.Any(gap => gap.To > start))
            throw new BrokenPromiseException($"{partition} lists a gap, and the source has everything from offset {start}");
        if (status.Stop is { } stop && !HasCause(partition, stop, start))
            throw new BrokenPromiseException($"{partition} has stopped without a cause: {stop}");
        foreach (
            (bool isSeen, string what) in (ReadOnlySpan<(bool, string)>)
                [
                    (status.Start > 0, status.Start > start ? "start at a time" : "start above zero"),
                    (status.Gaps.Count > 0, "gap"),
                    (status.UnconfirmedTo > 0, "unconfirmed"),
                    (status.ResumesAt is not null, "offset gap"),
                    (status.Aborts.Count > 0, "listed abort"),
                    (status.MayHaveDeletedKeys, "kept although compacted"),
                    (status.Stop is not null, $"stop {status.Stop?.Kind}"),
                ]
        )
        {
            if (isSeen)
                Seen.Add(what);
        }

        bool IsSkipped(SourcePartition each, List<LoggedRecord> history) =>
            history.Count >= status.Start
            && history[(int)start..(int)status.Start]
                .TrueForAll(record =>
                    record.IsMarker
                    || record.Content.TimestampMs < SinceMs
                    || (partition.Topic == MirrorSetup.Table && each.MayBeCleaned(record))
                );
    }

    private bool HasCause(Partition partition, CopyStop stop, long start)
    {
        List<SourcePartition> all = SourcesOf(partition);
        bool isCompacted =
            (setup.MayMissTombstones || MayHaveLost)
            && partition.Topic == MirrorSetup.Table
            && all.Exists(each => each.Histories.Any(history => history.Skip((int)stop.Offset).Any(each.MayBeCleaned)));
        return stop.Kind switch
        {
            StopKind.Overtaken => start > stop.Offset || (start == stop.Offset && all.Exists(static each => each.Histories.Count > 1)),
            StopKind.Compacted => isCompacted,
            StopKind.Truncated => MayHaveLost
                || MayBeRecreatedUnseen(partition)
                || (setup.IsSourceUnclean && all.Exists(each => each.LostFrom < Math.Max(start, stop.Offset))),
            StopKind.Recreated => Deletions.ContainsKey(partition.Topic) || setup.SourceLacks.HasFlag(Lacks.TopicIds),
            _ => start > stop.Offset || isCompacted,
        };
    }

    private long ExpiredMsOf(Partition partition, HostedPartition log)
    {
        if (partition.Topic != MirrorSetup.Window || log.Config.WriteMode != WriteMode.Clients)
            return long.MinValue;
        if (SourcesOf(partition).Exists(each => each.Start < log.LogStartOffset))
            Seen.Add("expired after the ending");
        return destination.LeaderOf(partition)!.Running!.Scheduler.Time.GetUtcNow().ToUnixTimeMilliseconds() - MirrorSetup.WindowMs;
    }

    // Checks what the destination's own clients have written, and returns the rest.
    private CopiedLog CheckOwnRecords(Partition partition, HostedPartition log, List<LoggedRecord> records)
    {
        int copied = records.FindIndex(IsOwn) is >= 0 and var first ? first : records.Count;
        if (
            copied < records.Count
            && (log.Config.WriteMode != WriteMode.Clients || !Ordered.Contains(partition.Topic) || !records[copied..].TrueForAll(IsOwn))
        )
            throw new BrokenPromiseException($"a client has written to {partition} before its ending: {records[copied]}");
        long end = copied < records.Count ? records[copied].Offset : log.HighWatermark;
        if (
            log.Config.WriteMode == WriteMode.Clients
            && !MayHaveLost
            && log.Writer.ActiveProducers().Any(each => each.CurrentTransactionStartOffset >= 0 && !OwnProducers.Contains(each.ProducerId))
        )
            throw new BrokenPromiseException($"{partition} is writable, and a copied transaction is open");
        foreach (
            AcknowledgedRecord each in Acknowledged.Where(each =>
                !MayHaveLost && each.Partition == partition && each.Offset >= log.LogStartOffset && each.Offset < log.HighWatermark
            )
        )
        {
            LoggedRecord? found = records.Find(record => record.Offset == each.Offset);
            if (found is null ? each.IsCommitted == true || !each.IsTransactional : found.Content.Key != each.Key)
                throw new BrokenPromiseException(
                    $"a new producer is taken for a mirrored one: {each} was acknowledged, and the log has {found}"
                );
            if (found?.Offset < log.LastStableOffset && found.IsAborted == each.IsCommitted)
                throw new BrokenPromiseException($"the transaction of {each} has another outcome for read_committed");
        }

        return new CopiedLog(partition.Topic, log.LogStartOffset, log.LastStableOffset, end, records[..copied])
        {
            ExpiredMs = ExpiredMsOf(partition, log),
        };

        bool IsOwn(LoggedRecord record) =>
            record.Content.Key?.StartsWith(MirrorSetup.DestinationPrefix, StringComparison.Ordinal)
            ?? OwnProducers.Contains(record.Producer);
    }

    internal sealed record Audit(object State, int Leader, List<(List<LoggedRecord> History, List<Discrepancy> Found)> Results);
}
