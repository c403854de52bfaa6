using Moldau.Client;
using Moldau.Client.Clusters;
using Moldau.Client.Connections;
using Moldau.Insight;

namespace Moldau.Operations.Health;

/// <summary>
/// Represents a broker that cannot reach another one. An idle partition keeps its ISR then, and nothing else shows that writes would wait.
/// </summary>
/// <param name="From">The broker that has tried.</param>
/// <param name="To">The broker that has not answered it; null if the first one has not told its result in time.</param>
/// <param name="Reason">The error of the connection.</param>
internal sealed record BrokenLink(int From, int? To, string Reason)
{
    /// <summary>Has each broker try all others. Those of Apache Kafka and of earlier releases are only tried.</summary>
    public static async Task<IReadOnlyList<BrokenLink>> FindAsync(IClusterAccess session, IReadOnlyCollection<int> brokers) =>
        brokers.Count < 2
            ? []
            : [.. (await Task.WhenAll(brokers.Order().Select(each => AskAsync(session, each)))).SelectMany(static each => each)];

    /// <summary>Returns the problem as a sentence.</summary>
    public override string ToString() =>
        To is null
            ? $"broker {From} has not told whether it reaches the other brokers: {Reason}"
            : $"broker {From} cannot reach broker {To}: {Reason}";

    private static async Task<IEnumerable<BrokenLink>> AskAsync(IClusterAccess session, int broker)
    {
        try
        {
            KafkaConnection connection = await session.Client.Cluster.BrokerAsync(broker, LinkPurpose.Disks, session.Cancellation);
            NodeReport? report = InsightTag.ReportOf(
                await connection.SendAsync(InsightTag.Ask(InsightParts.Peers), cancellation: session.Cancellation)
            );
            return (report?.Unreached ?? []).Select(each => new BrokenLink(broker, each.Broker, each.Reason));
        }
        catch (KafkaException failure)
        {
            return [new BrokenLink(broker, null, failure.Message)];
        }
    }
}
