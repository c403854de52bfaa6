using System.Collections.Concurrent;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Client.Waiting;
using Moldau.Mirroring.Service.Coordinating;
using Moldau.Protocol;

namespace Moldau.Mirroring.Service.Following.Offsets;

/// <summary>Copies committed offsets by <see cref="OffsetRules"/>, and tells a promotion which groups it has to wait for.</summary>
/// <param name="patterns">The groups to copy.</param>
internal sealed class OffsetFollower(NamePatterns patterns) : IFollower
{
    /// <summary>The requests in flight.</summary>
    public const int Lanes = 32;

    // The groups whose notes are committed together.
    private const int GroupsPerStep = 256;

    // Groups that the source no longer lists keep their notes until their offsets expire here, which takes days.
    private static readonly TimeSpan SweepInterval = TimeSpan.FromMinutes(1);

    // The commits at the source when each group was last read.
    private readonly Dictionary<string, Dictionary<TopicPartition, Commit?>> earlier = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, GroupDescription> consumers = new(StringComparer.Ordinal);
    private IReadOnlyCollection<string> listedBefore = [];
    private List<string> hidden = [];
    private ErrorCode offsetsTopicError;
    private long? sweptAt;
    private readonly PointTracker tracker = new();
    private readonly Permits writing = new(1);
    private volatile HashSet<(string Group, string Topic)> dropped = [];

    /// <summary>Gets the copied offsets that the source no longer had in the last complete pass. Thread-safe.</summary>
    public IReadOnlySet<(string Group, string Topic)> Dropped => dropped;

    /// <inheritdoc/>
    public CopiedKind Kind => CopiedKind.Group;

    /// <inheritdoc/>
    public TimeSpan RestAfter(TimeSpan pass) => pass / 4;

    /// <inheritdoc/>
    public async Task<FollowerResult> PassAsync(FollowerPass pass, CancellationToken cancellation)
    {
        var findings = new Findings(Kind);
        await pass.StateLog.ChangeInStepsAsync(Orphans(pass), cancellation);
        var context = new OffsetContext(pass, cancellation);
        if (pass.Topics.Count == 0)
            return findings.ToResult(0);
        SortedDictionary<string, GroupListing> listed = new(StringComparer.Ordinal);
        string[] groups = [];
        if (!patterns.IsEmpty || pass.Final.Count > 0 || context.NotedTopics.Count > 0)
            (listed, groups) = await ListAsync(context, findings);
        // Before the offsets, since a consumer commits when it leaves.
        if (pass.Final.Count > 0)
            await new SourceActivity(context, findings).CheckMembersAsync(groups, listed, consumers);
        List<GroupCopy> copies =
        [
            .. groups
                .Where(each => Follows(each, listed) || context.NotedTopics.Contains(each))
                .Select(each => new GroupCopy(context, each, Follows(each, listed))),
        ];
        PointStep point = await ReadAsync(context, copies, findings, cancellation);
        await CopyAsync(context, copies, point, findings, cancellation);
        copies.ForEach(each => each.Report(findings));
        await ReportSkipsAsync(context, copies, findings);
        if (pass.Final.Count > 0 && !findings.HasFailed)
            await new SourceActivity(context, findings).CheckOffsetsAsync(copies.FindAll(each => Follows(each.Id, listed)), earlier);
        earlier.Clear();
        foreach (GroupCopy copy in copies.Where(static each => each.Source?.Count > 0))
            earlier[copy.Id] = copy.Source!;
        listedBefore = listed.Keys;
        if (!findings.HasFailed)
            dropped = [.. DroppedIn(context)];
        FollowerResult result = findings.ToResult(earlier.Count) with { AsOfMs = point.Reached?.AtMs, Holds = point.Holds };
        await RecordAsync(pass, point, cancellation);
        return result;
    }

    /// <summary>Commits for some groups here while no other call does, so that a renewal cannot undo a later offset. Thread-safe.</summary>
    public async Task<(KafkaException? Failure, bool HasTriedAll)> WriteAsync<T>(T[] groups, Func<T, Task> commit, CancellationToken token)
    {
        await writing.AcquireAsync(1, token);
        try
        {
            return await Overlap.RunAsync(groups, Lanes, commit);
        }
        finally
        {
            writing.Release(1);
        }
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => default;

    private static IEnumerable<StateRecord> Orphans(FollowerPass pass)
    {
        string mirror = pass.Mirror.Definition.Name;
        HashSet<Uuid> topics = [.. pass.Host.TopicsOf(mirror).Select(static each => each.Id)];
        return from name in pass.StateLog.State.NotesOf(mirror)
            where OffsetNote.Parse(name) is { } note && !topics.Contains(note.TopicId)
            select StateRecord.Note(mirror, name, null);
    }

    private static string? ReasonToSkip(string group, SortedDictionary<string, GroupListing> listed) =>
        listed.GetValueOrDefault(group) is { Type: "share" } or { ProtocolType: "share" } ? "the state of share groups is not copied"
        : group.StartsWith("moldau-table-", StringComparison.Ordinal) ? "it belongs to a table of the source"
        : null;

    private static async Task RecordAsync(FollowerPass pass, PointStep point, CancellationToken cancellation)
    {
        if (point.CompleteAtMs is not { } atMs || atMs == pass.StateLog.State.PointOf(pass.Mirror))
            return;
        var record = StateRecord.Point(pass.Mirror.Definition.Name, new RecordedPoint(atMs, RecordedPoint.ScopeOf(pass.Mirror)));
        // A copy that was deleted meanwhile has taken the point with it.
        await pass.StateLog.ChangeAsync(
            _ => pass.Topics.All(each => pass.Host.Image.Topics.Find(each.Name)?.Id == each.Id) ? [record] : [],
            cancellation
        );
    }

    // Returns the groups that the source lists, and those to look at.
    private async Task<(SortedDictionary<string, GroupListing>, string[])> ListAsync(OffsetContext context, Findings findings)
    {
        (SortedDictionary<string, GroupListing> listed, KafkaException? failure) = await context.Source.ListAsync();
        if (failure is not UnsupportedApiException)
        {
            findings.Fail(failure);
            return (listed, await ChooseAsync(context, listed, findings));
        }

        ILookup<bool, string> isName = patterns.Samples.ToLookup(
            static each => each.Pattern.AsSpan().IndexOfAny('*', '?') < 0,
            static each => each.Pattern
        );
        hidden = [.. isName[false]];
        ReportHidden(context, findings, "it lists no groups, so name them with --groups");
        return (listed, [.. isName[true].Distinct()]);
    }

    private async Task<PointStep> ReadAsync(
        OffsetContext context,
        List<GroupCopy> copies,
        Findings findings,
        CancellationToken cancellation
    )
    {
        findings.Fail((await Overlap.RunAsync(copies, Lanes, static each => each.ReadHereAsync())).Failure);
        var fetched = await context.Source.FetchListedAsync(
            copies.Select(static each => each.Id).Where(patterns.Includes),
            context.Topics.ContainsKey
        );
        findings.Fail((await Overlap.RunAsync(copies, Lanes, each => each.ReadSourceAsync(fetched))).Failure);
        var commits = copies
            .Where(static each => each.Source is not null)
            .ToDictionary(static each => each.Id, static each => each.Source!);
        if (!findings.HasFailed && hidden.Count == 0 && commits.Count == copies.Count)
            await ConsumedGaps.AcceptAsync(context, commits.Values, cancellation);
        PointStep point = await tracker.AdvanceAsync(context.Pass, commits, isWhole: !findings.HasFailed, cancellation);
        if (context.Pass.IsDecisive && point.Final is null)
            findings.Wait("the final offsets wait for records that are not copied yet");
        return point;
    }

    private async Task CopyAsync(
        OffsetContext context,
        List<GroupCopy> copies,
        PointStep point,
        Findings findings,
        CancellationToken cancellation
    )
    {
        if (copies.Count > 0)
            await context.ReadCopiesAsync();
        foreach (GroupCopy[] step in copies.Chunk(GroupsPerStep))
        {
            (KafkaException? unread, bool hasReadAll) = await Overlap.RunAsync(step, Lanes, each => each.PlanAsync(point));
            await context.CheckTopicsAsync(step.SelectMany(static each => each.Written));
            await context.Pass.StateLog.ChangeInStepsAsync(step.SelectMany(static each => each.Notes), cancellation);
            (KafkaException? unwritten, bool hasWrittenAll) = await WriteAsync(step, static each => each.WriteAsync(), cancellation);
            findings.Fail(unread ?? unwritten);
            if (!hasReadAll || !hasWrittenAll)
                return;
        }
    }

    // An offset below the start of the copy is raised. That loses nothing if the source has deleted those records too.
    private static async Task ReportSkipsAsync(OffsetContext context, List<GroupCopy> copies, Findings findings)
    {
        var raised = (
            from copy in copies
            from each in copy.Source ?? []
            let start = context.Copies.GetValueOrDefault(each.Key)?.Start
            where each.Value?.Offset < start
            select (Group: copy.Id, Partition: each.Key, each.Value!.Value.Offset, Start: start!.Value)
        ).ToList();
        Dictionary<TopicPartition, long> starts = await context.SourceStartsAsync(raised.Select(static each => each.Partition).Distinct());
        foreach (
            var each in raised
                .Where(each => starts.GetValueOrDefault(each.Partition) < each.Start)
                .DistinctBy(static each => (each.Group, each.Partition.Topic))
        )
            findings.Refuse(
                each.Group,
                $"it skips records that it has not read at the source: its offset for {each.Partition} is {each.Offset}, "
                    + $"and the copy begins at {each.Start}"
            );
    }

    private IEnumerable<(string Group, string Topic)> DroppedIn(OffsetContext context) =>
        from noted in context.NotedTopics
        from topic in noted.Except(earlier.GetValueOrDefault(noted.Key)?.Keys.Select(static each => each.Topic) ?? [])
        select (noted.Key, topic);

    private bool Follows(string group, SortedDictionary<string, GroupListing> listed) =>
        patterns.Includes(group) && ReasonToSkip(group, listed) is null;

    // Returns the groups to look at, in order.
    private async Task<string[]> ChooseAsync(OffsetContext context, SortedDictionary<string, GroupListing> listed, Findings findings)
    {
        foreach (string group in listed.Keys.Where(patterns.Includes))
        {
            if (ReasonToSkip(group, listed) is { } reason)
                findings.Skip(group, reason);
        }

        findings.SkipUnmatched(patterns, listed.Keys, MirrorDefinition.SelectingGroups);
        TimeProvider time = context.Pass.Host.Time;
        bool sweeps = context.Pass.Final.Count > 0 || sweptAt is not { } at || time.GetElapsedTime(at) >= SweepInterval;
        await CheckListingAsync(context, sweeps, findings);
        if (!sweeps || findings.HasFailed)
            return [.. listed.Keys];
        sweptAt = time.GetTimestamp();
        // A group whose coordinator moves can be missing from one listing.
        return
        [
            .. listed.Keys.Union(listedBefore).Union(context.NotedTopics.Select(static each => each.Key)).Order(StringComparer.Ordinal),
        ];
    }

    // A listing silently lacks the groups without a coordinator, and those that the user may not describe. The source logs each refusal,
    // so only sweeps ask what it may refuse.
    private async Task CheckListingAsync(OffsetContext context, bool sweeps, Findings findings)
    {
        if (sweeps || offsetsTopicError != ErrorCode.TopicAuthorizationFailed)
        {
            TopicMetadata topic = await context.Source.DescribeOffsetsTopicAsync();
            offsetsTopicError = topic.Error;
            if (topic.Partitions.FirstOrDefault(static each => each.LeaderId < 0) is { } lost)
                findings.Fail(
                    new MirrorException(ErrorCode.CoordinatorNotAvailable, $"{topic.Name}-{lost.Number} has no leader at the source")
                );
        }

        if (sweeps && !findings.HasFailed)
            hidden = await context.Source.FindHiddenAsync(patterns);

        ReportHidden(context, findings, "the mirror's user needs Describe on them all");
    }

    private void ReportHidden(OffsetContext context, Findings findings, string remedy)
    {
        foreach (string pattern in hidden)
        {
            string reason = $"the source may hide groups that match '{pattern}'; {remedy}";
            findings.Refuse(pattern, reason);
            if (context.Pass.Final.Count > 0)
                findings.Wait(reason);
        }
    }
}
