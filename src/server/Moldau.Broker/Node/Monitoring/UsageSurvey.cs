using Moldau.Broker.Insight;
using Moldau.Broker.Node.Parts;
using Moldau.Broker.Partitions;
using Moldau.Insight;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Image;
using Moldau.Metadata.Policies;
using Moldau.Protocol;
using Moldau.Security;

namespace Moldau.Broker.Node.Monitoring;

/// <summary>Creates the <see cref="UsageReport"/> of a broker for one reader. Takes time in proportion to the topics: not for a socket thread.</summary>
internal sealed class UsageSurvey(NodeContext node, StoragePart storage, NodeReporter reporter, ActivityPart activity, TieringPart? tiering)
{
    /// <summary>Returns a report with the topics that the reader may describe, and nothing of the others.</summary>
    public NodeReport Report(Access reader)
    {
        Access quiet = reader with { IsQuiet = true };
        MetadataImage image = node.Metadata.Image;
        RateWindow window = reporter.Window;
        PolicyJudge judge = node.DynamicConfig.JudgeOf(image);
        ILookup<bool, TopicImage> byVisibility = image.Topics.All.ToLookup(topic => MayDescribe(quiet, topic.Name));
        ILookup<string, HostedPartition> hosted = storage.Partitions.All.ToLookup(static each => each.Name.Topic);
        ILookup<string, TieredLog> tiered = (tiering?.Monitor?.Report(window, int.MaxValue).Logs ?? []).ToLookup(static each => each.Topic);
        Dictionary<Uuid, TopicTimes> times = activity.Read(image);
        IEnumerable<TopicUsage> topics =
            from topic in byVisibility[true]
            where hosted.Contains(topic.Name) || times[topic.Id] is not { WrittenMs: 0, ReadMs: 0 }
            let measured = Measure(topic.Name, [.. hosted[topic.Name]], tiered[topic.Name], times[topic.Id], window)
            select WithPolicy(measured, topic, judge, quiet);
        return new NodeReport
        {
            Node = node.Options.NodeId,
            NowMs = window.NowMs,
            Usage = new UsageReport { Topics = [.. topics], Policies = [.. PoliciesOf(judge, byVisibility, quiet)] },
        };
    }

    private static bool MayDescribe(Access reader, string topic) => reader.Allows(AclOperation.Describe, ResourceType.Topic, topic);

    private static bool SeesConfigs(Access reader, string topic) => reader.Allows(AclOperation.DescribeConfigs, ResourceType.Topic, topic);

    private static TopicUsage Measure(
        string topic,
        HostedPartition[] replicas,
        IEnumerable<TieredLog> led,
        TopicTimes times,
        RateWindow window
    )
    {
        RecordFlow total = default;
        RecordFlow rate = default;
        foreach (HostedPartition replica in replicas)
        {
            RecordFlow flow = replica.Traffic.Flow;
            total = total.Plus(flow);
            rate = rate.Plus(flow.RateSince(replica.Traffic.EarlierFlow, window.Seconds));
        }

        return new TopicUsage(topic)
        {
            Replicas = replicas.Length,
            DiskBytes = replicas.Sum(static each => each.SizeInBytes),
            TierBytes = led.Sum(static each => each.RemoteBytes ?? 0),
            InPerSecond = rate.BytesIn,
            OutPerSecond = rate.BytesOut,
            BytesIn = total.BytesIn,
            BytesOut = total.BytesOut,
            WatchedSinceMs = times.SinceMs > 0 ? times.SinceMs : window.NowMs,
            WrittenMs = times.WrittenMs > 0 ? times.WrittenMs : null,
            ReadMs = times.ReadMs > 0 ? times.ReadMs : null,
        };
    }

    private static TopicUsage WithPolicy(TopicUsage usage, TopicImage topic, PolicyJudge judge, Access reader)
    {
        if (judge.Policies.For(topic.Name) is not { } policy)
            return usage;
        TopicShape shape = judge.ShapeOf(topic.Name, topic.Partitions.Values);
        bool seesConfigs = SeesConfigs(reader, topic.Name);
        return usage with
        {
            Policy = policy.Name,
            Team = judge.Policies.TeamOf(topic.Name),
            IsUnbounded = seesConfigs && (shape.Values.RetentionBytes is null || shape.Values[TopicKeys.CleanupPolicy] == "compact"),
            Violations = seesConfigs && policy.ViolationsOf(shape).ToList() is [_, ..] found ? found : null,
        };
    }

    // A total that includes hidden topics would reveal them. A user who can only read a topic must not see its team's limits.
    private static IEnumerable<PolicyUsage> PoliciesOf(PolicyJudge judge, ILookup<bool, TopicImage> byVisibility, Access reader)
    {
        HashSet<string?> NamesOf(IEnumerable<TopicImage> topics) => [.. topics.Select(topic => judge.Policies.For(topic.Name)?.Name)];
        HashSet<string?> seen = NamesOf(byVisibility[true].Where(topic => SeesConfigs(reader, topic.Name)));
        HashSet<string?> partial = NamesOf(byVisibility[false]);
        return from policy in judge.Policies.All
            where seen.Contains(policy.Name) || MayDescribe(reader, policy.Name)
            let use = partial.Contains(policy.Name) ? (PolicyUse?)null : judge.UseOf(policy)
            select new PolicyUsage(policy.Name)
            {
                Team = policy.Team,
                MaxPartitions = policy.MaxPartitions,
                MaxBytes = policy.MaxBytes,
                Partitions = use?.Partitions,
                ReservedBytes = use is { } known ? long.CreateSaturating(known.Bytes) : null,
                Keys = [.. ConfigCatalog.Topic.Keys.Select(static key => key.Name).Where(policy.Governs)],
                Unreadable = policy.Unreadable,
            };
    }
}
