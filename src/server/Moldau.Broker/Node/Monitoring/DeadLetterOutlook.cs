using Moldau.Broker.Sharing;
using Moldau.Insight;
using Moldau.Metadata;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Image;

namespace Moldau.Broker.Node.Monitoring;

/// <summary>Finds the share groups whose dead letter topics do not work, for the report of a node.</summary>
internal static class DeadLetterOutlook
{
    private const int GroupsMax = 100;

    /// <summary>How long writes may fail, as during the election of a leader, before that is reported.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    /// <summary>Returns the groups by their configuration, whether or not they have members, and by the writes of this node.</summary>
    public static IReadOnlyList<DeadLetterProblem> Of(NodeContext node, SharePartitionTable shares)
    {
        MetadataImage image = node.Metadata.Image;
        ConfigKey key = GroupConfigKeys.ErrorsDeadletterqueueTopicName;
        ILookup<string, HostedSharePartition> hosted = shares.All.ToLookup(static share => share.Key.GroupId, StringComparer.Ordinal);
        IEnumerable<DeadLetterProblem> problems =
            from each in image.Configs.Resources
            where each.Key.Type == ConfigResourceType.Group
            let topic = key.Normalize(each.Value.GetValueOrDefault(key.Name, ""))
            where topic.Length > 0
            let own = hosted[each.Key.Name]
            let reason = DeadLetterTopics.Objection(topic, node.DynamicConfig.Current.Values, image)
                ?? own.Select(static share => share.DeadLetterFailure).FirstOrDefault(Lasts)?.Reason
            where reason is not null
            select new DeadLetterProblem(each.Key.Name, reason)
            {
                Topic = topic,
                Waiting = own.Sum(static share => share.WaitingDeadLetters),
            };
        return [.. problems.OrderByDescending(static each => each.Waiting).Take(GroupsMax)];

        bool Lasts(DeadLetterFailure? failure) => failure is not null && node.Scheduler.Time.GetElapsedTime(failure.Since) >= Patience;
    }
}
