using System.Globalization;
using System.Text.Json;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Client.Connections;
using Moldau.Insight;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Operations.Insight;

/// <summary>Reads events, clients and traffic from all brokers of a cluster at the same time.</summary>
internal static class InsightReader
{
    /// <summary>Returns what the brokers report. One that fails or is late is named in the result.</summary>
    /// <param name="access">The cluster.</param>
    /// <param name="parts">What to ask for.</param>
    /// <param name="deadline">How long to wait for the list of brokers, and then for their reports.</param>
    /// <exception cref="KafkaException">No broker has told which brokers there are.</exception>
    public static async Task<ClusterInsight> ReadAsync(IClusterAccess access, InsightParts parts, TimeSpan deadline)
    {
        ClusterDescription cluster = await access.Client.Cluster.Retries.RunAsync(
            "the cluster",
            deadline,
            access.Admin.Cluster.DescribeAsync,
            access.Cancellation
        );
        return await ReadAsync(access, cluster, parts, deadline);
    }

    /// <summary>Returns what the brokers of a cluster that was described before report within a deadline.</summary>
    /// <param name="access">The cluster.</param>
    /// <param name="cluster">The brokers.</param>
    /// <param name="parts">What to ask for.</param>
    /// <param name="deadline">How long to wait for their reports.</param>
    /// <param name="order">What each is to do before it reports; null for nothing.</param>
    public static async Task<ClusterInsight> ReadAsync(
        IClusterAccess access,
        ClusterDescription cluster,
        InsightParts parts,
        TimeSpan deadline,
        IntegrityOrder? order = null
    )
    {
        (NodeReport? Report, SilentNode? Silent)[] answers = await Task.WhenAll(
            cluster.Brokers.Select(broker =>
                AskAsync(access, broker, order is null ? InsightTag.Ask(parts) : InsightTag.Ask(parts, order), deadline)
            )
        );
        IEnumerable<SilentNode> down = cluster.Fenced.Select(static broker => new SilentNode(broker.Id, SilenceCause.NoAnswer, "down"));
        return new ClusterInsight(
            [.. answers.Select(static answer => answer.Report).OfType<NodeReport>()],
            [.. answers.Select(static answer => answer.Silent).OfType<SilentNode>().Concat(down).OrderBy(static node => node.Node)]
        );
    }

    /// <summary>Reads twice, and returns the second result with the rates between the two instead of those of the last minute.</summary>
    public static async Task<ClusterInsight> MeasureAsync(IClusterAccess access, InsightParts parts, TimeSpan interval, TimeSpan deadline)
    {
        ClusterInsight before = await ReadAsync(access, parts & ~InsightParts.Events, deadline);
        if (!before.IsAvailable)
            return before;
        await Task.Delay(interval, access.Time, access.Cancellation);
        return ActivityRates.Between(before, await ReadAsync(access, parts, deadline));
    }

    // One attempt: a broker that refuses the connection must not take the whole deadline.
    private static async Task<(NodeReport?, SilentNode?)> AskAsync(
        IClusterAccess access,
        BrokerEndpoint broker,
        DescribeClusterRequest request,
        TimeSpan deadline
    )
    {
        using var late = new CancellationTokenSource(deadline, access.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(late.Token, access.Cancellation);
        try
        {
            KafkaConnection connection = await access.Client.Cluster.BrokerAsync(broker.Id, LinkPurpose.Reports, either.Token);
            // An order may take longer than the timeout of other requests.
            TimeSpan? timeout = InsightTag.HasOrder(request) ? deadline : null;
            DescribeClusterResponse response = await connection.SendAsync(request, timeout, cancellation: either.Token);
            return (ErrorCode)response.ErrorCode switch
            {
                ErrorCode.None when InsightTag.ReportOf(response) is { } report => (report, null),
                ErrorCode.None => (null, new SilentNode(broker.Id, SilenceCause.Unsupported)),
                ErrorCode.ClusterAuthorizationFailed => (null, new SilentNode(broker.Id, SilenceCause.Forbidden)),
                var error => (null, new SilentNode(broker.Id, SilenceCause.NoAnswer, error.KafkaName())),
            };
        }
        catch (OperationCanceledException) when (!access.Cancellation.IsCancellationRequested)
        {
            string detail = string.Create(CultureInfo.InvariantCulture, $"no answer within {deadline.TotalSeconds:0.###} s");
            return (null, new SilentNode(broker.Id, SilenceCause.NoAnswer, detail));
        }
        catch (Exception e) when (e is KafkaException or JsonException)
        {
            return (null, new SilentNode(broker.Id, SilenceCause.NoAnswer, e.Message.TrimEnd('.')));
        }
    }
}
