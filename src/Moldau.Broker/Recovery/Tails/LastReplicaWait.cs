using Microsoft.Extensions.Logging;
using Moldau.Broker.Configuration;
using Moldau.Metadata.Image;

namespace Moldau.Broker.Recovery.Tails;

/// <summary>
/// Keeps a broker that may have lost the end of a log from registering while it would be elected for lack of any other candidate, and a replica
/// that may have these records is away. That replica would be truncated when it returns. Runs once.
/// </summary>
/// <param name="node">What the node provides.</param>
/// <param name="tails">The logs whose ends are unknown.</param>
/// <param name="sources">The brokers with their other replicas.</param>
internal sealed partial class LastReplicaWait(TailServices node, IReadOnlyList<LogTail> tails, IReadOnlyList<TailSource> sources)
{
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(100),
        FirstReport = TimeSpan.FromSeconds(5),
        ReportInterval = TimeSpan.FromSeconds(30);

    private readonly TopicSettings settings = new(node.DynamicConfig);

    /// <summary>Completes when no replica that is needed is away. There is no time limit.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        long began = node.Scheduler.Time.GetTimestamp();
        for (TimeSpan report = FirstReport; FindNeeded() is { Count: > 0 } needed; await node.Scheduler.Delay(Tick, cancellation))
        {
            foreach (TailSource source in sources.Where(static each => !each.HasAnswered))
                source.Probe(static () => { });
            if (node.Scheduler.Time.GetElapsedTime(began) < report)
                continue;
            report += ReportInterval;
            string brokers = string.Join(", ", needed.Select(static each => each.Broker).Distinct().Order());
            Waiting(node.Logger, needed.DistinctBy(static each => each.Tail).Count(), needed[0].Tail.Log.Partition.ToString(), brokers);
        }
    }

    [LoggerMessage(
        804,
        LogLevel.Warning,
        "This broker may have lost the last records of {Logs} partitions, such as {Example}, and is the only one that could lead them. It does "
            + "not start until the brokers with their other replicas are back: {Brokers}. To give up what only they have, unregister them, or "
            + "start this broker once with unclean.leader.election.enable=true, unless the topic or the cluster sets it to false"
    )]
    private static partial void Waiting(ILogger logger, int logs, string example, string brokers);

    private List<(LogTail Tail, int Broker)> FindNeeded()
    {
        MetadataImage image = node.Metadata.Image;
        HashSet<int> away = [.. sources.Where(static each => !each.HasAnswered).Select(static each => each.Broker)];
        away.RemoveWhere(broker => image.Cluster.Broker(broker) is null);
        return
        [
            .. from tail in tails
            where tail.Open.Any(away.Contains)
            let partition = TailRecovery.RegistrationOf(image, tail.Log)
            where partition is not null && MayBeElected(partition, away) && !settings.AllowsUncleanElection(image, tail.Log.Partition.Topic)
            from broker in tail.Open.Where(away.Contains).Where(partition.Replicas.Contains)
            select (tail, broker),
        ];
    }

    // A partition waits for any other replica in its ELR. One in the ISR that is away may be fenced first, and then no longer counts.
    private bool MayBeElected(PartitionRegistration partition, HashSet<int> away)
    {
        int self = node.Options.NodeId;
        return partition.IsCandidate(self)
            && partition.Elr.All(broker => broker == self)
            && partition.Isr.All(broker => broker == self || away.Contains(broker));
    }
}
