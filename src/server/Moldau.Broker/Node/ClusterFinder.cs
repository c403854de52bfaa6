using Moldau.Broker.Configuration;
using Moldau.Broker.Quorum;
using Moldau.Broker.Quorum.Membership;
using Moldau.Metadata.Configuration;
using Moldau.Protocol;
using Moldau.Raft;
using Moldau.Security.Authorization;
using Moldau.Storage;

namespace Moldau.Broker.Node;

/// <summary>Finds the cluster that a new node belongs to, by asking the voters of <c>controller.quorum.voters</c>.</summary>
internal sealed class ClusterFinder(NodeContext node)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);

    private readonly VoterSet voters = StaticVoters.Parse(
        node.Options.Values.Get(QuorumKeys.ControllerQuorumVoters),
        ListenerOf(node.Options)
    );

    /// <summary>Returns the listener on which a node reaches the voters: the first of <c>controller.listener.names</c>.</summary>
    public static string ListenerOf(NodeOptions options) =>
        options.Values.Get(ListenerKeys.ControllerListenerNames) is [var first, ..] ? first
        : options.ControllerListeners is [var only, ..] ? only.Name
        : "";

    /// <summary>Creates the connections to the other voters.</summary>
    public static ClusterInquiry Inquire(NodeContext node, VoterSet voters) =>
        new(
            new ReplicaKey(node.Options.NodeId, Uuid.Zero),
            [.. voters.Nodes.Where(voter => voter.Id != node.Options.NodeId)],
            node.Options.Values.Get(QuorumKeys.ControllerQuorumRequestTimeoutMs),
            () => node.PeerSecurity.ToControllers,
            node.Transport,
            node.Scheduler
        );

    /// <summary>
    /// Returns the cluster that the other voters belong to. Returns null on a voter if none of them is in a cluster; any other node waits
    /// for one.
    /// </summary>
    /// <exception cref="NodeStartException">No voter has answered within <c>initial.broker.registration.timeout.ms</c>.</exception>
    public async Task<FoundCluster?> FindAsync(CancellationToken cancellation)
    {
        ClusterInquiry inquiry = Inquire(node, voters);
        bool isVoter = voters.Find(node.Options.NodeId) is not null && NodeRoles.OrBoth(node.Options.Values).IsController;
        long begun = node.Scheduler.Time.GetTimestamp();
        bool isReported = false;
        try
        {
            while (true)
            {
                cancellation.ThrowIfCancellationRequested();
                IReadOnlyList<ClusterAnswer> answers = await inquiry.AskAsync();
                if (await inquiry.ChooseAsync(answers) is { } found)
                {
                    if (found.Membership == ClusterMembership.Joining)
                        node.Logger.JoinsCluster(node.Options.NodeId, found.Id);
                    return found;
                }

                if (isVoter)
                    return null;
                string reason = $"none of the voters {voters} answers";
                if (node.Authorizer is AclAuthorizer)
                    reason += ". While they have no leader, they answer only nodes whose user is in their super.users";
                if (
                    node.Scheduler.Time.GetElapsedTime(begun).TotalMilliseconds
                    >= node.Options.Values.Get(NodeKeys.InitialBrokerRegistrationTimeoutMs)
                )
                    throw new NodeStartException($"this new node does not know which cluster it joins: {reason}");
                if (!isReported)
                    node.Logger.ClusterUnknown(node.Options.NodeId, reason);
                isReported = true;
                await node.Scheduler.Delay(Pause, cancellation);
            }
        }
        finally
        {
            await inquiry.CloseAsync();
        }
    }
}
