using Moldau.Metadata.Image;
using Moldau.Mirroring.Service.Copying;
using Moldau.Mirroring.Service.Following.Offsets;
using Moldau.Protocol;
using Moldau.Security;

namespace Moldau.Mirroring.Service.Coordinating;

/// <summary>Describes mirrors from the state log, the metadata and the reports of the workers.</summary>
internal sealed class StatusView(MirrorHost host, MirrorCoordinator coordinator)
{
    /// <summary>Returns the status of a mirror.</summary>
    /// <param name="mirror">The mirror.</param>
    /// <param name="wakes">Whether the workers read the definitions and their positions first.</param>
    public async Task<MirrorStatus> DescribeAsync(Mirror mirror, bool wakes = false)
    {
        string name = mirror.Definition.Name;
        await coordinator.RefreshEndsAsync(mirror);
        Dictionary<PartitionKey, PartitionStatus> reports = await LeaderReports.AskAsync(host, name, wakes);
        CoordinatorState state = coordinator.StateLog.State;
        MetadataImage image = host.Image;
        SourceView view = coordinator.ViewOf(mirror);
        Dictionary<string, MirrorTopic> copies = host.TopicsIn(image)
            .Where(each => each.Source.Mirror == name)
            .ToDictionary(static each => each.Name);
        List<TopicStatus> topics = [];
        foreach (string topic in copies.Keys.Union(state.EndingsOf(name).Select(static each => each.Key)))
        {
            MirrorTopic? copy = copies.GetValueOrDefault(topic);
            Ending? ending = copy is null ? state.Endings[topic] : state.EndingOf(copy);
            if (image.Topics.Find(topic) is not { } here || (ending is not null && ending.TopicId != here.Id.ToString()))
                continue;
            PartitionStatus[] partitions =
            [
                .. from each in here.Partitions
                let key = new PartitionKey(here.Id.ToString(), each.Key)
                where copy is not null || state.Positions.ContainsKey(key)
                let leader = each.Value.Leader
                let status = copy is null
                    ? Ended(state, key, leader, ending!)
                    : reports.GetValueOrDefault(key) ?? Unreported(state, key, leader)
                let known = WithOmissions(status, mirror, topic, state.Positions.GetValueOrDefault(key), view)
                let end = view.Ends.GetValueOrDefault(key, -1)
                select ending is null
                    ? WithStop(WithEnd(known, mirror, end), view.Recreated.GetValueOrDefault(here.Id))
                    : WithLate(known, state, ending, end),
            ];
            topics.Add(
                new TopicStatus(topic, here.Id.ToString(), StateOf(mirror, copy, ending, partitions), partitions)
                {
                    EndedAt = ending?.At,
                    SourceKeepsMs = view.KeepsMs.GetValueOrDefault(topic),
                }
            );
        }

        return new MirrorStatus(mirror.Definition, mirror.Owner, mirror.SourceClusterId)
        {
            Id = mirror.Id,
            IsPaused = mirror.IsPaused,
            IsEnded = mirror.IsEnded,
            Problem = view.Problem,
            Topics = [.. topics.OrderBy(static each => each.Name, StringComparer.Ordinal)],
            Point = PointOf(mirror, state.PointOf(mirror), topics, view),
            Followers = [.. view.Followers.Select(each => view.Problem is null ? each.Status : each.Status with { Problem = null })],
            NotCopied =
            [
                .. view.NotCopied,
                .. Deleted(mirror, image, view),
                .. view.Followers.SelectMany(static each => each.Result?.NotCopied ?? []),
            ],
        };
    }

    /// <summary>Returns a status without what a reader may not see.</summary>
    public static MirrorStatus ShownTo(Access reader, MirrorStatus status)
    {
        reader = reader with { IsQuiet = true };
        TopicStatus[] topics =
        [
            .. from each in status.Topics
            where reader.Allows(AclOperation.Describe, ResourceType.Topic, each.Name)
            select reader.Allows(AclOperation.DescribeConfigs, ResourceType.Topic, each.Name) ? each : each with { SourceKeepsMs = null },
        ];
        bool isConfigHidden = !reader.AllowsOnCluster(AclOperation.DescribeConfigs);
        return status with
        {
            Definition = isConfigHidden ? status.Definition with { SourceConfig = new Dictionary<string, string>() } : status.Definition,
            IsConfigHidden = isConfigHidden,
            Topics = topics,
            Point = ShownTo(reader, status.Point!),
            HiddenTopics = status.Topics.Count - topics.Length,
            NotCopied = ShownTo(reader, status.NotCopied),
        };
    }

    /// <summary>Returns a point with the partitions that a reader may see.</summary>
    public static MirrorPoint ShownTo(Access reader, MirrorPoint point)
    {
        reader = reader with { IsQuiet = true };
        return point with { Holds = [.. point.Holds.Where(each => reader.Allows(AclOperation.Describe, ResourceType.Topic, each.Topic))] };
    }

    /// <summary>Returns the entries that a reader may see.</summary>
    public static NotCopied[] ShownTo(Access reader, IEnumerable<NotCopied> entries)
    {
        reader = reader with { IsQuiet = true };
        return
        [
            .. entries.Where(each =>
                each.Kind switch
                {
                    CopiedKind.Topic => reader.Allows(AclOperation.Describe, ResourceType.Topic, each.Name),
                    CopiedKind.Config => reader.Allows(AclOperation.DescribeConfigs, ResourceType.Topic, each.Name),
                    CopiedKind.Group => reader.Allows(AclOperation.Describe, ResourceType.Group, each.Name),
                    CopiedKind.Acl => reader.AllowsOnCluster(AclOperation.Describe),
                    _ => reader.AllowsOnCluster(AclOperation.AlterConfigs),
                }
            ),
        ];
    }

    // A survey names these too, but needs the source.
    private static IEnumerable<NotCopied> Deleted(Mirror mirror, MetadataImage image, SourceView view) =>
        from topic in Metadata.Control.MirrorRules.ReservedIn(image)
        where !mirror.IsEnded && image.Topics.Find(topic) is null && MirrorDefinition.Selecting(mirror.Definition.Topics)(topic)
        where !view.NotCopied.Any(each => each.Kind == CopiedKind.Topic && each.Name == topic)
        select new NotCopied(CopiedKind.Topic, topic, "its copy was deleted here, and is not made again yet") { IsPending = true };

    private static TopicState StateOf(Mirror mirror, MirrorTopic? copy, Ending? ending, PartitionStatus[] partitions) =>
        copy is null ? ending!.Result()
        : ending is not null ? TopicState.Ending
        : Array.Exists(partitions, static each => each.Stop is not null) ? TopicState.Stopped
        : mirror.IsPaused ? TopicState.Paused
        : TopicState.Copying;

    private static PartitionStatus WithStop(PartitionStatus status, CopyStop? recreated) =>
        recreated is null ? status : status with { Stop = recreated with { Offset = status.CopiedEnd }, Problem = null };

    private static PartitionStatus WithEnd(PartitionStatus status, Mirror mirror, long sourceEnd) =>
        mirror.IsPaused || status is not { Stop: null, Problem: null }
            ? status with
            {
                SourceEnd = Math.Max(status.SourceEnd, sourceEnd),
            }
            : status;

    private static PartitionStatus WithLate(PartitionStatus status, CoordinatorState state, Ending ending, long sourceEnd) =>
        status with
        {
            SourceEnd = Math.Max(status.SourceEnd, ending.KnownEnds?.ElementAtOrDefault(status.Partition) ?? -1),
            LateRecords = sourceEnd < 0 ? 0 : EndWatch.LateIn(state, ending, status.Partition, sourceEnd),
        };

    private PartitionStatus WithOmissions(PartitionStatus status, Mirror mirror, string topic, CopyPosition? position, SourceView view)
    {
        bool lacksOlder = status.Start > 0 && (position?.StartsAtTime ?? mirror.Definition.Since is not null);
        return status with
        {
            MissingSchemaIds = [.. status.MissingSchemaIds.Where(id => !view.HasSchema(id))],
            LacksOlderRecords = lacksOlder,
            LacksOlderKeys =
                lacksOlder && host.ConfigsOf(topic).GetValueOrDefault("cleanup.policy", "").Contains("compact", StringComparison.Ordinal),
        };
    }

    // Stops and first copies are known now. What else holds the point back is known from the last pass over the offsets.
    private MirrorPoint PointOf(Mirror mirror, long? atMs, List<TopicStatus> topics, SourceView view)
    {
        Predicate<TopicPartition> isExcluded = mirror.Definition.Exclusions();
        IEnumerable<PointHold> lasting =
            from topic in topics
            where topic.EndedAt is null
            from each in topic.Partitions
            where each.Stop is not null || each.IsFirstCopy
            select new PointHold(topic.Name, each.Partition, each.Stop is null ? PointRules.FirstCopy : PointRules.Stopped);
        return new MirrorPoint(
            atMs is { } ms ? DateTimeOffset.FromUnixTimeMilliseconds(ms) : null,
            host.NowMs - atMs,
            [
                .. lasting
                    .Concat(view.Followers.SelectMany(static each => each.Result?.Holds ?? []))
                    .Where(each => !mirror.IsEnded && !isExcluded(new TopicPartition(each.Topic, each.Partition)))
                    .DistinctBy(static each => (each.Topic, each.Partition)),
            ]
        )
        {
            WaitMs = host.NowMs - (atMs ?? view.StartedMs),
        };
    }

    private static PartitionStatus Ended(CoordinatorState state, PartitionKey key, int leader, Ending ending)
    {
        PartitionStatus last = state.Positions[key].ToStatus(key.Partition, leader, ending.At.ToUnixTimeMilliseconds());
        return last with { StableEnd = last.CopiedEnd, LagMs = ending.SourceEnds is null ? last.LagMs : 0 };
    }

    private PartitionStatus Unreported(CoordinatorState state, PartitionKey key, int leader) =>
        (state.Positions.GetValueOrDefault(key) ?? new CopyPosition(0)).ToStatus(key.Partition, leader, host.NowMs) with
        {
            Problem = leader < 0 ? "it has no leader here" : $"broker {leader} has not reported on it",
        };
}
