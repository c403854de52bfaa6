using System.Collections.Concurrent;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Mirroring.Hosting.Coordinating;
using Moldau.Protocol;

namespace Moldau.Mirroring.Hosting.Following.Offsets;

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

    /// <inheritdoc/>
    public CopiedKind Kind => CopiedKind.Group;

    /// <inheritdoc/>
    public async Task<FollowerResult> PassAsync(FollowerPass pass, CancellationToken cancellation)
    {
        var findings = new Findings(Kind);
        await pass.StateLog.ChangeInStepsAsync(Orphans(pass), cancellation);
        var round = new OffsetRound(pass, cancellation);
        if (pass.Topics.Count == 0 || (patterns.IsEmpty && pass.Final.Count == 0 && round.NotedTopics.Count == 0))
            return findings.ToResult(0);
        (SortedDictionary<string, GroupListing> listed, KafkaException? failure) = await round.Source.ListAsync();
        findings.Fail(failure);
        string[] groups = await ChooseAsync(round, listed, findings);
        // Before the offsets, since a consumer commits when it leaves.
        if (pass.Final.Count > 0)
            await new SourceActivity(round, findings).CheckMembersAsync(groups, listed, consumers);
        List<GroupCopy> copies =
        [
            .. groups
                .Where(each => Follows(each, listed) || round.NotedTopics.Contains(each))
                .Select(each => new GroupCopy(round, each, Follows(each, listed))),
        ];
        if (copies.Count > 0)
            await round.ReadCopiesAsync();
        await CopyAsync(round, copies, findings, cancellation);
        copies.ForEach(each => each.Report(findings));
        await ReportSkipsAsync(round, copies, findings);
        if (pass.Final.Count > 0 && !findings.HasFailed)
            await new SourceActivity(round, findings).CheckOffsetsAsync(copies.FindAll(each => Follows(each.Id, listed)), earlier);
        earlier.Clear();
        foreach (GroupCopy copy in copies.Where(static each => each.Source?.Count > 0))
            earlier[copy.Id] = copy.Source!;
        listedBefore = listed.Keys;
        return findings.ToResult(earlier.Count);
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

    private static async Task CopyAsync(OffsetRound round, List<GroupCopy> copies, Findings findings, CancellationToken cancellation)
    {
        foreach (GroupCopy[] step in copies.Chunk(GroupsPerStep))
        {
            (KafkaException? unread, bool hasReadAll) = await Overlap.RunAsync(step, Lanes, static each => each.ReadAsync());
            await round.CheckTopicsAsync(step.SelectMany(static each => each.Written));
            await round.Pass.StateLog.ChangeInStepsAsync(step.SelectMany(static each => each.Notes), cancellation);
            (KafkaException? unwritten, bool hasWrittenAll) = await Overlap.RunAsync(step, Lanes, static each => each.WriteAsync());
            findings.Fail(unread ?? unwritten);
            if (!hasReadAll || !hasWrittenAll)
                return;
        }
    }

    // An offset below the start of the copy is raised. That loses nothing if the source has deleted those records too.
    private static async Task ReportSkipsAsync(OffsetRound round, List<GroupCopy> copies, Findings findings)
    {
        var raised = (
            from copy in copies
            from each in copy.Source ?? []
            let start = round.Copies.GetValueOrDefault(each.Key)?.Start
            where each.Value?.Offset < start
            select (Group: copy.Id, Partition: each.Key, each.Value!.Value.Offset, Start: start!.Value)
        ).ToList();
        Dictionary<TopicPartition, long> starts = await round.SourceStartsAsync(raised.Select(static each => each.Partition).Distinct());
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

    private bool Follows(string group, SortedDictionary<string, GroupListing> listed) =>
        patterns.Includes(group) && ReasonToSkip(group, listed) is null;

    // Returns the groups to look at, in order.
    private async Task<string[]> ChooseAsync(OffsetRound round, SortedDictionary<string, GroupListing> listed, Findings findings)
    {
        foreach (string group in listed.Keys.Where(patterns.Includes))
        {
            if (ReasonToSkip(group, listed) is { } reason)
                findings.Skip(group, reason);
        }

        findings.SkipUnmatched(patterns, listed.Keys, MirrorDefinition.SelectingGroups);
        TimeProvider time = round.Pass.Host.Time;
        bool sweeps = round.Pass.Final.Count > 0 || sweptAt is not { } at || time.GetElapsedTime(at) >= SweepInterval;
        await CheckListingAsync(round, sweeps, findings);
        IEnumerable<string> groups = listed.Keys;
        // A group whose coordinator moves can be missing from one listing.
        if (sweeps && !findings.HasFailed)
            (groups, sweptAt) = (groups.Union(listedBefore).Union(round.NotedTopics.Select(static each => each.Key)), time.GetTimestamp());
        return [.. groups.Order(StringComparer.Ordinal)];
    }

    // A listing silently lacks the groups without a coordinator, and those that the user may not describe. The source logs each refusal,
    // so only sweeps ask what it may refuse.
    private async Task CheckListingAsync(OffsetRound round, bool sweeps, Findings findings)
    {
        if (sweeps || offsetsTopicError != ErrorCode.TopicAuthorizationFailed)
        {
            TopicMetadata topic = await round.Source.DescribeOffsetsTopicAsync();
            offsetsTopicError = topic.Error;
            if (topic.Partitions.FirstOrDefault(static each => each.LeaderId < 0) is { } lost)
                findings.Fail(
                    new MirrorException(ErrorCode.CoordinatorNotAvailable, $"{topic.Name}-{lost.Number} has no leader at the source")
                );
        }

        // A source without that topic has no groups, and a question about one would create it.
        if (sweeps && !findings.HasFailed && offsetsTopicError != ErrorCode.UnknownTopicOrPartition)
        {
            List<string> found = [];
            foreach ((string pattern, string sample) in patterns.Samples)
            {
                if (await round.Source.HidesAsync(sample))
                    found.Add(pattern);
            }

            hidden = found;
        }

        foreach (string pattern in hidden)
        {
            string reason = $"the source may hide groups that match '{pattern}'; the mirror's user needs Describe on them all";
            findings.Refuse(pattern, reason);
            if (round.Pass.Final.Count > 0)
                findings.Wait(reason);
        }
    }
}
