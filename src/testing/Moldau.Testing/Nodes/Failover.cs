using Moldau.Broker;
using Moldau.Broker.Controllers;
using Moldau.Broker.Node.Parts;
using Moldau.Broker.Quorum;
using Moldau.Hosting;
using Moldau.Protocol.Messages;
using Moldau.Raft;

namespace Moldau.Testing.Nodes;

/// <summary>
/// Makes a cluster replace a node that cannot be reached, without the wait for its session and fetch timeouts. The node itself sends
/// nothing: if it could still ask for votes, it might be elected again, as a leader that nobody can reach.
/// </summary>
/// <param name="gone">The node, whose network is cut or paused.</param>
/// <param name="nodes">All nodes.</param>
/// <param name="reachable">Returns the nodes that can be reached at the moment.</param>
internal sealed class Failover(BrokerNode gone, ClusterNodes nodes, Func<IEnumerable<BrokerNode>> reachable)
{
    private readonly int id = gone.Context.Options.NodeId;
    private readonly long brokerEpoch = gone.Context.BrokerEpoch;
    private readonly HashSet<(BrokerNode Node, int Epoch)> informed = [];

    /// <summary>Completes when all nodes that can be reached know that the node is fenced, or when they are no majority.</summary>
    /// <param name="isObsolete">Returns whether the node has returned, or the cluster has ended.</param>
    /// <param name="limit">How long to wait.</param>
    /// <exception cref="TimeoutException">The node is not replaced in time.</exception>
    public async Task RunAsync(Func<bool> isObsolete, TimeSpan limit)
    {
        long begin = Poll.Real.Begin();
        // A step is not awaited, because the node that it asks may be paused at any moment.
        Task<bool> step = StepAsync();
        while (!isObsolete() && !(step.IsCompleted && await step))
        {
            if (Poll.Real.IsOver(begin, limit))
                throw new TimeoutException($"node {id} was not replaced within {limit.TotalSeconds:0.#} s: {Describe()}");
            await Poll.Real.DelayAsync(Poll.Interval);
            if (!HasMajority([.. reachable()]))
                return;
            if (step.IsCompleted && !await step)
                step = StepAsync();
        }
    }

    private async Task<bool> StepAsync()
    {
        BrokerNode[] others = [.. reachable()];
        await EndAbsentLeadersAsync(others);
        if (!HasMajority(others))
            return true;
        // The controller is asked first: a node that is behind may not know yet that this one was ever active.
        return others.FirstOrDefault(static other => RaftOf(other).Status.LeaderId == other.Context.Options.NodeId) is { } controller
            && await FenceAsync(controller)
            && !others.Any(other => other.Context.Metadata.Image.Cluster.IsActive(id));
    }

    // Delivers the resignation of a leader that cannot send it. The first candidate gets it last, so that the others grant its pre-vote.
    private async Task EndAbsentLeadersAsync(BrokerNode[] others)
    {
        ReplicaKey[] candidates = [.. others.Select(static other => new ReplicaKey(other.Context.Options.NodeId, default))];
        foreach (BrokerNode other in others.Reverse())
        {
            QuorumStatus status = RaftOf(other).Status;
            if (status.LeaderId < 0 || nodes.Find(status.LeaderId) is { } present && others.Contains(present))
                continue;
            // A leader that is not among the running nodes is starting, or has resigned by itself, unless it is the killed one.
            BrokerNode? leader = status.LeaderId == id ? gone : nodes.Find(status.LeaderId);
            if (leader is null || !informed.Add((other, status.Epoch)))
                continue;
            RaftOf(leader).Resign(status.Epoch);
            await RaftOf(other).ReceiveAsync(new RaftEndEpochRequest(status.LeaderId, status.Epoch, candidates, []));
        }
    }

    private async Task<bool> FenceAsync(BrokerNode controller)
    {
        var request = new BrokerHeartbeatRequest
        {
            BrokerId = id,
            BrokerEpoch = brokerEpoch,
            WantFence = true,
        };
        return await controller.Context.Controller.SendOwnAsync(request) is { ErrorCode: 0, IsFenced: true };
    }

    private static bool HasMajority(BrokerNode[] others) =>
        others is [var first, ..]
        && RaftOf(first).Status.Voters is var voters
        && others.Count(other => voters.Find(other.Context.Options.NodeId) is not null) >= voters.Majority;

    private string Describe() =>
        string.Join(
            "; ",
            from other in reachable()
            let status = RaftOf(other).Status
            let state = other.Context.Metadata.Image.Cluster.IsActive(id) ? "active" : "fenced"
            select $"node {other.Context.Options.NodeId} takes it for {state}, and has the controller {status.LeaderId} in epoch {status.Epoch}"
        );

    private static RaftNode RaftOf(BrokerNode node) => node.Part<QuorumPart>().Raft;
}
