using Moldau.Insight;
using Moldau.Security;

namespace Moldau.Broker.Handlers;

/// <summary>Hides the values of configs and quotas in a <see cref="NodeReport"/> from a reader without DescribeConfigs.</summary>
internal sealed class ReportAccess(Access reader)
{
    private const string Hidden = "[hidden without DescribeConfigs on the cluster]";

    private readonly Access quiet = reader with { IsQuiet = true };

    /// <summary>Returns the report as the reader may see it. It keeps all events: who changed what, but not how.</summary>
    public NodeReport Filter(NodeReport report) =>
        quiet.AllowsOnCluster(AclOperation.DescribeConfigs)
            ? report
            : report with
            {
                Events = [.. report.Events.Select(Filter)],
                Outlook = report.Outlook is { } outlook ? Filter(outlook) : null,
            };

    private static ClusterEvent Filter(ClusterEvent each)
    {
        if (Array.Find([EventCatalog.BrokerChanged, EventCatalog.GroupChanged, EventCatalog.QuotaChanged], each.Is) is not { } kind)
            return each;
        Occurrence told = kind.Of(each.Subject);
        foreach ((string field, string value) in each.Fields)
            told.With(field, field == EventField.Change ? Hidden : value);
        return each with { Message = told.ToString(), Fields = told.Fields };
    }

    // Limits and most obstacles are values of configs, and the messages of the log quote some.
    private static OutlookReport Filter(OutlookReport outlook) =>
        outlook with
        {
            Resources = [.. outlook.Resources.Select(static each => each.Setting is null ? each : each with { Limit = null })],
            Obstacles =
            [
                .. outlook.Obstacles.Where(static each => each.Cause is ObstacleCauses.FutureTimestamp or ObstacleCauses.OpenTransaction),
            ],
            Failures = [.. outlook.Failures.Select(static each => each with { Message = Hidden })],
        };
}
