using Moldau.Client;
using Moldau.Metadata.Image;
using Moldau.Mirroring.Hosting.Copying;
using Moldau.Protocol;
using Moldau.Security;

namespace Moldau.Mirroring.Hosting.Coordinating;

/// <summary>Describes mirrors from the state log, the metadata and the reports of the workers.</summary>
internal sealed class StatusView(MirrorHost host, MirrorCoordinator coordinator)
{
    private static readonly TimeSpan ReportTime = TimeSpan.FromSeconds(3);

    /// <summary>Returns the status of a mirror.</summary>
    /// <param name="mirror">The mirror.</param>
    /// <param name="wakes">Whether the workers read the definitions and their positions first.</param>
    public async Task<MirrorStatus> DescribeAsync(Mirror mirror, bool wakes = false)
    {
        string name = mirror.Definition.Name;
        Dictionary<PartitionKey, PartitionStatus> reports = await AskLeadersAsync(name, wakes);
        (CoordinatorState state, MetadataImage image, SourceView view) = (
            coordinator.StateLog.State,
            host.Image,
            coordinator.ViewOf(mirror)
        );
        Dictionary<string, MirrorTopic> copies = host.TopicsIn(image)
            .Where(each => each.Source.Mirror == name)
            .ToDictionary(static each => each.Name);
        List<TopicStatus> topics = [];
        foreach (string topic in copies.Keys.Union(state.Endings.Where(each => each.Value.Mirror == name).Select(static each => each.Key)))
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
                let status = copy is null ? Ended(state, key, each.Value.Leader, ending!) : Copied(state, key, each.Value.Leader, reports)
                select ending is null
                    ? WithStop(status, view.Recreated.GetValueOrDefault(here.Id))
                    : WithLate(status, topic, state, ending, view),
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
            Followers = [.. view.Followers.Select(static each => each.Status)],
            NotCopied = [.. view.NotCopied, .. view.Followers.SelectMany(static each => each.NotCopied)],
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
            HiddenTopics = status.Topics.Count - topics.Length,
            NotCopied = ShownTo(reader, status.NotCopied),
        };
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

    private static TopicState StateOf(Mirror mirror, MirrorTopic? copy, Ending? ending, PartitionStatus[] partitions) =>
        copy is null ? (ending!.SourceEnds is null ? TopicState.FailedOver : TopicState.Promoted)
        : ending is not null ? TopicState.Ending
        : Array.Exists(partitions, static each => each.Stop is not null) ? TopicState.Stopped
        : mirror.IsPaused ? TopicState.Paused
        : TopicState.Copying;

    private static PartitionStatus WithStop(PartitionStatus status, CopyStop? recreated) =>
        recreated is null ? status : status with { Stop = recreated with { Offset = status.CopiedEnd }, Problem = null };

    private static PartitionStatus WithLate(PartitionStatus status, string topic, CoordinatorState state, Ending ending, SourceView view) =>
        view.LaterEnds.TryGetValue(new TopicPartition(topic, status.Partition), out long end)
            ? status with
            {
                LateRecords = MirrorUpkeep.LateIn(state, ending, status.Partition, end),
            }
            : status;

    private static PartitionStatus Ended(CoordinatorState state, PartitionKey key, int leader, Ending ending)
    {
        PartitionStatus last = state.Positions[key].ToStatus(key.Partition, leader, ending.At.ToUnixTimeMilliseconds());
        return last with { StableEnd = last.CopiedEnd, LagMs = ending.SourceEnds is null ? last.LagMs : 0 };
    }

    private PartitionStatus Copied(
        CoordinatorState state,
        PartitionKey key,
        int leader,
        Dictionary<PartitionKey, PartitionStatus> reports
    ) =>
        reports.TryGetValue(key, out PartitionStatus? report)
            ? report
            : (state.Positions.GetValueOrDefault(key) ?? new CopyPosition(0)).ToStatus(key.Partition, leader, host.NowMs) with
            {
                Problem = leader < 0 ? "it has no leader here" : $"broker {leader} has not reported on it",
            };

    private async Task<Dictionary<PartitionKey, PartitionStatus>> AskLeadersAsync(string mirror, bool wakes)
    {
        Dictionary<PartitionKey, int> leaders = (
            from topic in host.TopicsOf(mirror)
            from each in topic.Image.Partitions
            select KeyValuePair.Create(new PartitionKey(topic.Id.ToString(), each.Key), each.Value.Leader)
        ).ToDictionary();
        using var limit = new CancellationTokenSource(ReportTime, host.Time);
        Task<NodeAnswer>[] answers =
        [
            .. leaders
                .Values.Where(static id => id >= 0)
                .Distinct()
                .Select(id => new NodeRequest(null, mirror, wakes).SendAsync(host, id, limit.Token)),
        ];
        Dictionary<PartitionKey, PartitionStatus> reports = [];
        foreach (Task<NodeAnswer> answer in answers)
        {
            try
            {
                foreach (
                    PartitionReport report in (await answer).Reports.Where(each =>
                        leaders.GetValueOrDefault(each.Key, -1) == each.Status.Leader
                    )
                )
                    reports[report.Key] = report.Status;
            }
            catch (Exception silent) when (silent is KafkaException or OperationCanceledException)
            {
                // The status names the broker.
            }
        }

        return reports;
    }
}
