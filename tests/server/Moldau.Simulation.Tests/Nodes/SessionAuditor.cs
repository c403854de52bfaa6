using Moldau.Broker;
using Moldau.Broker.Handlers;
using Moldau.Broker.Node.Parts;
using Moldau.Broker.Partitions;
using Moldau.Broker.Replication;
using Moldau.Protocol;

namespace Moldau.Simulation.Tests.Nodes;

/// <summary>
/// Compares each fetch response of a node with a walk over all partitions of its session. The due partitions are read as in such a walk, so
/// the two differ only if an idle partition has something to tell: its wake-up was missed.
/// </summary>
internal sealed class SessionAuditor
{
    /// <summary>A part of each message of this check.</summary>
    public const string Finding = "has missed a wake-up";

    private readonly SimulatedWorld world;
    private readonly string host;
    private readonly BrokerNode node;
    private readonly FetchReader reader;

    private SessionAuditor(SimulatedWorld world, string host, BrokerNode node)
    {
        this.world = world;
        this.host = host;
        this.node = node;
        reader = new FetchReader(
            new PartitionFinder(node.Part<StoragePart>().Partitions, node.Context.Metadata, node.Context.Options.NodeId)
        );
    }

    /// <summary>Checks the sessions that a started broker serves from now on.</summary>
    public static void Attach(SimulatedWorld world, string host, BrokerNode node) =>
        node.Part<PartitionsPart>().IdleTargets.Collected += new SessionAuditor(world, host, node).Check;

    /// <summary>Checks that the fetchers of a broker have told their leaders the positions of their idle partitions.</summary>
    public static void CheckFetchers(string host, BrokerNode node)
    {
        foreach (FollowedPartition followed in node.Part<ReplicationPart>().Fetchers.Followed)
        {
            if (followed is not { IsIdle: true, IsReported: false, IsRemoved: false })
                continue;
            FollowerPosition? sent = followed.Fetcher.PositionOf(followed.Key);
            if (followed.Partition.Follower.FollowerPosition is { } position && position != sent)
                throw new BrokenPromiseException($"a fetcher of {host} {Finding} of {followed}: it is at {position}, and has sent {sent}");
        }
    }

    private void Check(FetchSession session, FetchOrigin origin)
    {
        // A node that halts freezes its logs without waking anybody, and then closes its connections.
        if (node.Failure is not null)
            return;
        foreach (FetchTarget target in session.Targets)
        {
            if (target.IsIdle && FindNews(target, origin) is { } news)
                world.Fail(new BrokenPromiseException($"a session on {host} {Finding} of {target.Result.Source!.Name}: {news}"));
        }
    }

    private string? FindNews(FetchTarget idle, FetchOrigin origin)
    {
        var copy = new FetchTarget
        {
            Topic = idle.Topic,
            TopicId = idle.TopicId,
            Partition = idle.Partition,
        };
        copy.Update(idle.FetchOffset, idle.CurrentLeaderEpoch, idle.LastFetchedEpoch, idle.FollowerLogStart, idle.MaxBytes);
        copy.SentHighWatermark = idle.SentHighWatermark;
        copy.SentLogStart = idle.SentLogStart;
        // A repeated read does not record the progress of a follower, so that the check has no effect.
        FetchOrigin reading = origin with { IsRepeated = origin.IsRepeated || origin.IsFollower };
        if (!reader.ReadAsync(copy, int.MaxValue, atLeastOneBatch: true, reading).AsTask().IsCompletedSuccessfully || copy.Result.IsCold)
            return "it has records that are not in the page cache";
        FetchResult found = copy.Result;
        if (copy.HasChanged())
            return $"at offset {idle.FetchOffset}, a read finds {found.Records.Length} bytes, the high watermark {found.HighWatermark}, "
                + $"the log start {found.LogStart}, the preferred replica {found.PreferredReplica} and {found.Error.KafkaName()}";
        bool isBehind = origin is { IsFollower: true, IsRepeated: false } && !found.Source!.Replicas.KeepsUp(origin.ReplicaId, withinMs: 0);
        return isBehind ? $"follower {origin.ReplicaId} does not count as caught up" : null;
    }
}
