using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Mirroring.Service.Coordinating;
using Moldau.Protocol;
using Moldau.Security;

namespace Moldau.Mirroring.Service.Following.Offsets;

/// <summary>Copies the offsets of one group in one pass. Its steps run one at a time.</summary>
/// <param name="context">What all groups of the pass share.</param>
/// <param name="id">The id of the group.</param>
/// <param name="isSelected">Whether its offsets follow. Otherwise only its notes are kept up.</param>
internal sealed class GroupCopy(OffsetContext context, string id, bool isSelected)
{
    private static readonly string Held =
        $"it has committed here within the last {OffsetRules.Activity.Minutes} minutes; "
        + "to use the offsets of the source now, stop it and delete the group here";

    private readonly List<(MirrorTopic Topic, OffsetPlan Plan)> plans = [];
    private readonly List<(string Topic, string Reason, bool IsNeeded)> unwritten = [];
    private Dictionary<TopicPartition, Commit?> here = [];
    private bool isHereRead;
    private string? problem;

    public string Id => id;

    /// <summary>Gets the commits at the source for the topics of the pass; null if they are unknown.</summary>
    public Dictionary<TopicPartition, Commit?>? Source { get; private set; }

    /// <summary>Gets the notes that have changed.</summary>
    public List<StateRecord> Notes { get; } = [];

    /// <summary>Gets the topics for which offsets are to be written.</summary>
    public IEnumerable<MirrorTopic> Written => plans.Where(static each => each.Plan.Writes.Count > 0).Select(static each => each.Topic);

    private FollowerPass Pass => context.Pass;

    /// <summary>Reads the commits here. That comes first: a commit that the source gets after its own read is later than all these.</summary>
    /// <exception cref="KafkaException">The coordinator is not available.</exception>
    public async Task ReadHereAsync()
    {
        if (await ReadAsync(context.Here) is { } commits)
            (here, isHereRead) = (commits, true);
    }

    /// <summary>Reads the commits at the source, unless they are among those that were fetched together.</summary>
    /// <exception cref="KafkaException">The coordinator is not available.</exception>
    public async Task ReadSourceAsync(IReadOnlyDictionary<string, Dictionary<TopicPartition, Commit?>> fetched)
    {
        if (isHereRead)
            Source = !isSelected ? [] : fetched.GetValueOrDefault(id) ?? await ReadAsync(context.Source);
    }

    /// <summary>Plans the writes that the point allows.</summary>
    /// <exception cref="KafkaException">The coordinator is not available.</exception>
    public async Task PlanAsync(PointStep point)
    {
        if (Source is null)
            return;
        if (Source.Count > 0 && !Pass.Host.Allows(Pass.Mirror.Owner, AclOperation.Read, ResourceType.Group, id))
            problem = $"the mirror's owner {Pass.Mirror.Owner} lacks 'read' on the group";
        else if (Plan(Source, point, joinsHere: false) && (await context.Here.DescribeAsync(id)).ProtocolType.Length > 0)
            Plan(Source, point, joinsHere: true);
    }

    /// <summary>Commits the planned offsets, unless the group is active here. The notes are committed already.</summary>
    /// <exception cref="KafkaException">The coordinator is not available.</exception>
    public async Task WriteAsync()
    {
        List<(MirrorTopic Topic, OffsetPlan Plan)> due = plans.FindAll(static each => each.Plan.Writes.Count > 0);
        if (due.Count == 0)
            return;
        Dictionary<TopicPartition, Commit?> now = await context.Here.FetchAsync(id, context.Topics.ContainsKey);
        HashSet<string> changed = [.. now.Except(here).Select(static each => each.Key.Topic)];
        Hold(changed.Contains, "it is committing here");
        ErrorCode error = due.Count == 0 ? ErrorCode.None : await context.Here.CommitAsync(id, due);
        if (error is ErrorCode.UnknownMemberId or ErrorCode.IllegalGeneration or ErrorCode.RebalanceInProgress)
        {
            // Members that consume a topic here have a position in it. Otherwise the offsets would be missing later.
            GroupDescription? group = Pass.Final.Count == 0 ? null : await context.Here.DescribeAsync(id);
            Hold(topic => group is null || OffsetRules.Consumes(group, topic.Equals) == true, "it has members here", isNeeded: false);
            Hold(static _ => true, "it has members here, which do not consume the topic; stop them until its offsets are copied");
        }
        else if (error.IsRetriable())
            throw KafkaException.Of(error, $"offsets of group '{id}' in this cluster");
        else if (error != ErrorCode.None)
            problem = $"this cluster refuses its offsets: {error.KafkaName()}";

        void Hold(Predicate<string> topics, string reason, bool isNeeded = true)
        {
            unwritten.AddRange(from each in due where topics(each.Topic.Name) select (each.Topic.Name, reason, isNeeded));
            due.RemoveAll(each => topics(each.Topic.Name));
        }
    }

    /// <summary>Adds what is not copied, and what a promotion waits for.</summary>
    public void Report(Findings findings)
    {
        if (problem is not null)
        {
            findings.Refuse(id, problem);
            if (Source?.Keys.Any(each => Pass.Final.Contains(each.Topic)) ?? Pass.Final.Count > 0)
                findings.Wait($"group '{id}': {problem}");
        }

        foreach (
            (string topic, string reason, bool isNeeded) in plans
                .Where(static each => each.Plan.IsHeld)
                .Select(static each => (each.Topic.Name, Held, true))
                .Concat(unwritten)
        )
        {
            findings.Skip(id, reason);
            if (isNeeded && Pass.Final.Contains(topic))
                findings.Wait($"group '{id}' does not get its offsets for {topic}: {reason}");
        }

        foreach ((MirrorTopic topic, OffsetPlan plan) in plans.Where(static each => each.Plan.Kept.Count > 0))
        {
            OffsetFacts shown = plan.Kept.MaxBy(static each => each.Here?.Offset - each.Source?.Offset);
            (long? own, long? theirs) = (shown.Here?.Offset, shown.Source?.Offset);
            string reason =
                $"it keeps what it has committed here: {(own is null ? "a pending offset" : $"offset {own}")} for "
                + $"{topic.Name}-{shown.Partition}, where the source has {theirs}"
                + (plan.Kept.Count > 1 ? $" (and {plan.Kept.Count - 1} more)" : "");
            // No wait: nothing tells a trial from a group that has moved early.
            if (own > theirs)
                findings.Refuse(id, $"{reason}. If that was a trial, it would skip records; reset its offsets here");
            else
                findings.Skip(id, reason);
        }
    }

    private async Task<Dictionary<TopicPartition, Commit?>?> ReadAsync(GroupRequests side)
    {
        try
        {
            return await side.FetchAsync(id, context.Topics.ContainsKey);
        }
        catch (KafkaException refusal) when (refusal.Code is ErrorCode.GroupAuthorizationFailed or ErrorCode.GroupIdNotFound)
        {
            problem =
                refusal.Code == ErrorCode.GroupIdNotFound
                    ? refusal.Message
                    : "the source hides its offsets; the mirror's user needs Describe on it, unless the patterns leave it out";
            return null;
        }
    }

    // Returns whether writes are held.
    private bool Plan(Dictionary<TopicPartition, Commit?> source, PointStep point, bool joinsHere)
    {
        plans.Clear();
        Notes.Clear();
        string mirror = Pass.Mirror.Definition.Name;
        ILookup<string, int> partitions = source.Keys.Union(here.Keys).ToLookup(static each => each.Topic, static each => each.Partition);
        foreach (string name in source.Keys.Select(static each => each.Topic).Union(context.NotedTopics[id]).Order(StringComparer.Ordinal))
        {
            MirrorTopic topic = context.Topics[name];
            string key = OffsetNote.NameOf(topic.Id, id);
            byte[]? noted = Pass.StateLog.State.Note(mirror, key);
            bool isFinal = point.Final is not null && Pass.Final.Contains(name);
            SourceSnapshot? settled = isFinal ? point.Final : point.Reached;
            IEnumerable<OffsetFacts> facts =
                from number in partitions[name].Order()
                let at = new TopicPartition(name, number)
                select new OffsetFacts(
                    number,
                    source.GetValueOrDefault(at, Commit.None),
                    here.GetValueOrDefault(at, Commit.None),
                    context.Copies.GetValueOrDefault(at)
                )
                {
                    Settled = source.ContainsKey(at) ? settled?.Groups.GetValueOrDefault(id)?.GetValueOrDefault(at) : null,
                    SettledAtMs = settled?.AtMs ?? 0,
                };
            OffsetPlan plan = OffsetRules.Plan(OffsetNote.Read(noted), [.. facts], Pass.Host.NowMs, joinsHere);
            plans.Add((topic, plan));
            if (plan.Note.ToBytes() is var next && !next.AsSpan().SequenceEqual(noted))
                Notes.Add(StateRecord.Note(mirror, key, next));
        }

        return plans.Exists(static each => each.Plan.IsHeld);
    }
}
