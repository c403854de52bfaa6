using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Mirroring.Service.Coordinating;
using Moldau.Protocol;

namespace Moldau.Mirroring.Service.Following.Offsets;

/// <summary>Tells which offsets a pass may write.</summary>
/// <param name="Reached">The latest snapshot that the whole mirror has reached; null if there is none.</param>
/// <param name="Final">The snapshot of a decisive pass, if its final topics have reached it; otherwise null.</param>
/// <param name="Holds">Why the point has not advanced.</param>
/// <param name="CompleteAtMs">The point once those offsets are written; null if it stays.</param>
internal sealed record PointStep(SourceSnapshot? Reached, SourceSnapshot? Final, IReadOnlyList<PointHold> Holds, long? CompleteAtMs);

/// <summary>
/// Keeps the committed offsets of a source until the mirror has all records that the source had when they were read. A job commits after
/// its output, so after a failover each of its inputs has its output, or is processed again. One call at a time.
/// </summary>
internal sealed class PointTracker
{
    // A fetch that is waiting at the source, and the one after it.
    private static readonly TimeSpan TwoFetches = (Limits.FetchWait * 2) + (Limits.FetchPace * 5);
    private const int DecisiveLooks = 6;

    private readonly List<SourceSnapshot> snapshots = [];
    private HashSet<Uuid> topicIds = [];
    private SourceSnapshot? reached;

    /// <summary>Takes the offsets that a pass has just read, and returns those that can be written.</summary>
    public async Task<PointStep> AdvanceAsync(
        FollowerPass pass,
        Dictionary<string, Dictionary<TopicPartition, Commit?>> groups,
        bool isWhole,
        CancellationToken cancellation
    )
    {
        var latest = new SourceSnapshot(pass.BeganMs, pass.Host.NowMs, groups, await EndsAsync(pass, cancellation)) { IsWhole = isWhole };
        PointRules.Add(snapshots, latest);
        for (int look = 1; ; look++)
        {
            await pass.Host.Scheduler.Delay(TwoFetches, cancellation);
            PointStep step = await LookAsync(pass, latest);
            if (!pass.IsDecisive || step.Final is not null || look == DecisiveLooks)
                return step;
        }
    }

    // The topics are listed after the offsets were read, because a job may have written to a new topic or partition.
    private static async Task<Dictionary<TopicPartition, long>> EndsAsync(FollowerPass pass, CancellationToken cancellation)
    {
        (MirrorDefinition definition, AdminClient admin) = (pass.Mirror.Definition, pass.Source.Admin);
        (Predicate<string> selects, Predicate<TopicPartition> counts) = (MirrorDefinition.Selecting(definition.Topics), Counting(pass));
        Dictionary<string, MirrorTopic> copies = pass
            .Host.TopicsOf(definition.Name)
            .Where(each => selects(each.Name))
            .ToDictionary(static each => each.Name);
        HashSet<string> refused =
        [
            .. from each in pass.Survey.NotCopied where each.Kind == CopiedKind.Topic && !copies.ContainsKey(each.Name) select each.Name,
        ];
        // A job may write to a topic that lacks its copy. One that comes from this cluster has its records here.
        refused.ExceptWith(pass.Survey.Lacking.Select(static each => each.Name).Except(pass.Survey.Circular));
        List<TopicMetadata> topics =
        [
            .. from each in await admin.Topics.ListNamesAsync(cancellation)
            where !each.IsInternal && selects(each.Name) && !refused.Contains(each.Name)
            select each.Describe(),
        ];
        // A topic that the source has deleted gets no more records, but one that it hides may.
        if (copies.Keys.Except(topics.Select(static each => each.Name)).ToArray() is { Length: > 0 } unlisted)
            topics.AddRange(
                (await admin.Topics.DescribeAsync(unlisted, cancellation)).Where(static each =>
                    each.Error != ErrorCode.UnknownTopicOrPartition
                )
            );
        Dictionary<TopicPartition, long> ends = [];
        List<TopicPartition> asked = [];
        foreach (TopicMetadata topic in topics)
        {
            MirrorTopic? copy = copies.GetValueOrDefault(topic.Name);
            bool isSame = !SourceChecks.IsRecreated(copy?.Source.TopicId ?? Uuid.Zero, topic.Id);
            foreach (
                TopicPartition each in topic
                    .Partitions.Select(each => new TopicPartition(topic.Name, each.Number))
                    .Union(copy?.Partitions ?? [])
                    .DefaultIfEmpty(new TopicPartition(topic.Name, 0))
                    .Where(counts.Invoke)
            )
            {
                ends[each] = -1;
                if (isSame && topic.Partition(each.Partition)?.LeaderId >= 0)
                    asked.Add(each);
            }
        }

        foreach (ListedOffset end in await admin.Partitions.ListOffsetsAsync(asked, OffsetSpec.Latest, cancellation: cancellation))
            ends[end.Partition] = end.Error == ErrorCode.None ? end.Offset : -1;
        return ends;
    }

    private static Predicate<TopicPartition> Counting(FollowerPass pass)
    {
        (CoordinatorState state, MirrorDefinition definition) = (pass.StateLog.State, pass.Mirror.Definition);
        Predicate<TopicPartition> isExcluded = definition.Exclusions();
        return at => !isExcluded(at) && state.Endings.GetValueOrDefault(at.Topic)?.Mirror != definition.Name;
    }

    private async Task<PointStep> LookAsync(FollowerPass pass, SourceSnapshot latest)
    {
        (string mirror, long askedMs) = (pass.Mirror.Definition.Name, pass.Host.NowMs);
        Dictionary<PartitionKey, PartitionStatus> reports = await LeaderReports.AskAsync(pass.Host, mirror, wakes: false);
        Predicate<TopicPartition> counts = Counting(pass);
        List<MirrorTopic> topics = pass.Host.TopicsOf(mirror);
        HashSet<Uuid> before = [.. topicIds, .. pass.Topics.Select(static each => each.Id)];
        topicIds = [.. topics.Select(static each => each.Id)];
        // Offsets of a deleted copy mean nothing in the next one, and the markers of a failover are not those of the source.
        if (!before.IsSubsetOf(topicIds) || pass.Topics.Any(each => pass.StateLog.State.EndingOf(each) is not null))
            snapshots.Clear();
        Dictionary<string, string> ids = topics.ToDictionary(static each => each.Name, static each => $"{each.Id}");
        int index = snapshots.FindLastIndex(each => !HoldsOf(each).Any());
        SourceSnapshot? earlier = reached;
        reached = index < 0 ? null : snapshots[index];
        snapshots.RemoveRange(0, Math.Max(0, index));
        // Not by the latest snapshot, which healthy partitions may not have reached yet either.
        PointHold[] holds =
            (reached is null || ReferenceEquals(reached, earlier)) && snapshots is [.., var due, _] ? [.. HoldsOf(due)] : [];
        bool isFinal = pass.IsDecisive && snapshots.Count > 0 && !HoldsOf(latest).Any(each => pass.Final.Contains(each.Topic));
        long? schemasAtMs = reports.Values.Any(static each => each.MayLackSchemas) ? pass.SchemasAtMs : long.MaxValue;
        return new PointStep(
            reached,
            isFinal ? latest : null,
            holds,
            reached is { IsWhole: true } && schemasAtMs is { } limit ? Math.Min(reached.AtMs, limit) : null
        );

        IEnumerable<PointHold> HoldsOf(SourceSnapshot snapshot) =>
            from each in snapshot.Ends
            where counts(each.Key)
            let copy = reports.GetValueOrDefault(new PartitionKey(ids.GetValueOrDefault(each.Key.Topic, ""), each.Key.Partition))
            let reason = PointRules.HoldOf(copy, each.Value, askedMs - snapshot.ReadMs)
            where reason is not null
            select new PointHold(each.Key.Topic, each.Key.Partition, reason);
    }
}
