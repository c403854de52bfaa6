using Moldau.Broker.Requests.Pipeline;
using Moldau.Insight;
using Moldau.Protocol;
using Moldau.Security;

namespace Moldau.Broker.Handlers;

/// <summary>
/// Hides the values of configs and quotas in a <see cref="NodeReport"/> that Kafka's APIs would refuse its reader. Those of a topic or a
/// group need DescribeConfigs on it, and all others DescribeConfigs on the cluster.
/// </summary>
internal sealed class ReportAccess(Access reader)
{
    private const string HiddenOfCluster = "[hidden without DescribeConfigs on the cluster]",
        HiddenOfGroup = "[hidden without DescribeConfigs on the group]",
        HiddenOfTopic = "[hidden without DescribeConfigs on the topic]";

    /// <summary>The errors of refused batches whose reasons quote a limit of the topic.</summary>
    private static readonly string[] QuotingErrors =
    [
        ErrorCode.MessageTooLarge.KafkaName(),
        ErrorCode.RecordListTooLarge.KafkaName(),
        ErrorCode.InvalidTimestamp.KafkaName(),
    ];

    private readonly Access quiet = reader with { IsQuiet = true };

    private bool SeesCluster => quiet.AllowsOnCluster(AclOperation.DescribeConfigs);

    /// <summary>Returns the report as the reader may see it. It keeps all events: who changed what, but not how.</summary>
    public NodeReport Filter(NodeReport report) =>
        !quiet.IsRestricted
            ? report
            : report with
            {
                Events = [.. report.Events.Select(Filter)],
                Clients = [.. report.Clients.Select(Filter)],
                Tier =
                    report.Tier is { ReachedCopyQuota: not null } tier && !SeesCluster
                        ? tier with
                        {
                            ReachedCopyQuota = null,
                            HidesCopyQuota = true,
                        }
                        : report.Tier,
                Outlook = report.Outlook is { } outlook ? Filter(outlook) : null,
            };

    private bool SeesTopic(string topic) => quiet.Allows(AclOperation.DescribeConfigs, ResourceType.Topic, topic);

    private bool SeesGroup(string group) => quiet.Allows(AclOperation.DescribeConfigs, ResourceType.Group, group);

    private ClusterEvent Filter(ClusterEvent each)
    {
        if ((each.Is(EventCatalog.BrokerChanged) || each.Is(EventCatalog.QuotaChanged)) && !SeesCluster)
            return Hide(each, HiddenOfCluster, EventField.Change);
        if (Array.Exists([EventCatalog.ClientThrottled, EventCatalog.BalanceStarted, EventCatalog.OffsetsExpired], each.Is) && !SeesCluster)
            return Hide(each, HiddenOfCluster, EventField.Limit);
        if (each.Text(EventField.Error) == ErrorCode.GroupMaxSizeReached.KafkaName() && !SeesCluster)
            return Hide(each, HiddenOfCluster, EventField.Reason);
        // The other settings in the events of a group are those of its clients.
        bool hasGroupLimit = each.Text(EventField.Setting)?.Split('.') is ["group" or "share", ..];
        if ((hasGroupLimit || each.Is(EventCatalog.GroupChanged)) && !SeesGroup(each.Subject))
            return Hide(each, HiddenOfGroup, EventField.Change, EventField.Limit);
        if (each.Is(EventCatalog.TopicChanged) && !ChangeEvents.IsOfPartitions(each) && !SeesTopic(each.Subject))
            return Hide(each, HiddenOfTopic, EventField.Change);
        if (!each.Is(EventCatalog.RecordsRefused) || SeesTopic(each.Subject))
            return each;
        return QuotingErrors.Contains(each.Text(EventField.Error))
            ? Hide(each, HiddenOfTopic, EventField.Limit, EventField.Reason)
            : Hide(each, HiddenOfTopic, EventField.Limit);
    }

    private ClientActivity Filter(ClientActivity client) =>
        client with
        {
            Refusals = [.. client.Refusals.Select(Filter)],
            Throttles = SeesCluster ? client.Throttles : [.. client.Throttles.Select(static each => each with { Limit = null })],
        };

    private RecordRefusal Filter(RecordRefusal refusal) =>
        SeesTopic(refusal.Topic)
            ? refusal
            : refusal with
            {
                Limit = refusal.Limit is null ? null : HiddenOfTopic,
                Reason = refusal.Reason is not null && QuotingErrors.Contains(refusal.Error) ? HiddenOfTopic : refusal.Reason,
            };

    // Limits are values of configs, and the messages of the log quote some.
    private OutlookReport Filter(OutlookReport outlook)
    {
        OutlookReport shown = outlook with
        {
            Obstacles = [.. outlook.Obstacles.Where(Sees)],
            DeadLetters =
            [
                .. outlook.DeadLetters.Select(each => SeesGroup(each.Group) ? each : each with { Topic = null, Reason = HiddenOfGroup }),
            ],
        };
        return SeesCluster
            ? shown
            : shown with
            {
                Resources = [.. outlook.Resources.Select(static each => each.Setting is null ? each : each with { Limit = null })],
                Failures = [.. outlook.Failures.Select(static each => each with { Message = HiddenOfCluster })],
            };
    }

    // An obstacle lies in the records, or else in a config.
    private bool Sees(LogObstacle obstacle) =>
        obstacle.Cause is ObstacleCauses.FutureTimestamp or ObstacleCauses.OpenTransaction
        || (ObstacleCauses.IsOfBroker(obstacle.Cause) ? SeesCluster : SeesTopic(obstacle.Topic));

    private static ClusterEvent Hide(ClusterEvent each, string replacement, params string[] fields)
    {
        Occurrence told = EventCatalog.All.First(each.Is).Of(each.Subject);
        foreach ((string name, string value) in each.Fields)
            told.With(name, fields.Contains(name) ? replacement : value);
        return each with { Message = told.ToString(), Fields = told.Fields };
    }
}
