using Moldau.Broker.Controllers;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Image;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Recovery.Tails;

/// <summary>Extends the wait for brokers that are starting, and keeps the session of this one meanwhile. One call at a time.</summary>
internal sealed class StartingBrokers(TailServices node, TailLimits limits)
{
    private bool isExtended;

    /// <summary>Ends the wait when its time is up, if no node of a silent broker fetches the metadata log.</summary>
    /// <param name="silent">The brokers that have not answered.</param>
    public async Task CheckAsync(int[] silent)
    {
        if (limits.WaitLeft > TimeSpan.Zero || limits.IsWaitOver)
            return;
        (int Node, long FetchedMs)[] fetches = silent.Length == 0 ? [] : await node.Controller.FindFetchesAsync();
        int[] starting = fetches.Length == 0 ? silent : [.. silent.Intersect(Running(fetches))];
        if (starting.Length == 0)
        {
            limits.IsNobodyStarting = true;
            return;
        }

        string reason = fetches.Length > 0 ? "they are starting" : "the quorum has no leader, or this node lacks Describe on the cluster";
        long leftMs = (long)(TailLimits.LongWait - limits.Elapsed).TotalMilliseconds;
        if (!isExtended)
            node.Logger.BrokersAwaitedLonger(string.Join(", ", starting.Order()), leftMs, reason);
        isExtended = true;
        await KeepSessionAsync();
    }

    // The latest fetch is the leader's own, which stands for the present.
    private IEnumerable<int> Running((int Node, long FetchedMs)[] fetches)
    {
        long sinceMs = fetches.Max(static each => each.FetchedMs) - node.Options.Values.Get(QuorumKeys.ControllerQuorumFetchTimeoutMs);
        return from each in fetches where each.FetchedMs >= sinceMs select each.Node;
    }

    // Other controllers would take the last run for alive. The offset cannot unfence the broker, should one of them have taken over.
    private async Task KeepSessionAsync()
    {
        ClusterImage cluster = node.Metadata.Image.Cluster;
        if (cluster.Broker(node.Options.NodeId) is not { Fenced: false } last || !cluster.AwaitsStartingBrokers(node.Metadata.ControllerId))
            return;
        await node.Controller.SendOwnAsync(
            new BrokerHeartbeatRequest
            {
                BrokerId = last.Id,
                BrokerEpoch = last.Epoch,
                CurrentMetadataOffset = -1,
                IsStarting = true,
            }
        );
    }
}
