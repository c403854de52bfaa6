using Moldau.Broker.Publishing;
using Moldau.Metadata.Image;
using Moldau.Replication;
using Moldau.Runtime;

namespace Moldau.Broker.Handlers;

/// <summary>
/// Decides which partitions of a session a fetch does not read (docs/design/requests.md#idle-partitions). A partition is idle only if the
/// client has all its records and knows that. One with an error, a throttle or damage is read by every request, so that the end of these
/// conditions needs no wake-up.
/// </summary>
/// <param name="metadata">The published metadata.</param>
/// <param name="time">The clock of the partitions.</param>
/// <param name="maySendAway">
/// Returns whether the node is in a condition for which it may send waiting consumers to other nodes. These conditions depend on the time,
/// and wake nobody. Null if it never is.
/// </param>
internal sealed class IdleTargets(MetadataCache metadata, TimeProvider time, Func<bool>? maySendAway = null)
{
    /// <summary>Raised before a request reads the due partitions of its session. The others have nothing to tell.</summary>
    public event Action<FetchSession, FetchOrigin>? Collected;

    /// <summary>Makes all partitions of the plan's session due that may have something new. Called before each read of the plan.</summary>
    public void Collect(FetchPlan plan, in FetchOrigin origin)
    {
        if (plan.Session is not { } session)
            return;
        MetadataImage image = metadata.Image;
        var current = new FetchCircumstances(origin with { IsRepeated = false }, image.Cluster, image.Acls);
        if (
            !current.AreSameAs(session.Circumstances)
            || (origin is { IsFollower: false, IsRepeated: true } && maySendAway?.Invoke() == true)
        )
        {
            session.Circumstances = current;
            session.MakeAllDue();
        }

        session.TakeChanges();
        // After the changes: the follower has not caught up with a partition that has grown.
        if (origin is { IsFollower: true, IsRepeated: false })
            session.RequestMs = time.MonotonicMs;
        Collected?.Invoke(session, origin);
    }

    /// <summary>Makes the partitions idle that have nothing more for the client. Called when the response has been filled.</summary>
    public static void Settle(FetchPlan plan, in FetchOrigin origin) => plan.Session?.Changes.Settle(HasNothingNew, origin);

    private static bool HasNothingNew(FetchTarget target, FetchOrigin origin)
    {
        if (target.Result is not { IsUrgent: false, Source: { } partition } || target.SentHighWatermark != target.FetchOffset)
            return false;
        // The partition may have been removed before the read began to observe it.
        if (partition.Check(ReplicaUse.Wait).IsRefused || partition.Damage.Exists)
            return false;
        if (origin.IsFollower)
            return partition.Replicas.TryBeginIdle(target.AsFollowerFetch(origin, leaderEnd: target.FetchOffset), target);
        return !partition.Check(ReplicaUse.Poll).IsRefused && !partition.Check(ReplicaUse.ReadNear).IsRefused;
    }
}

/// <summary>Represents what the result of a read depends on, apart from the partition and the values that the request has for it.</summary>
/// <param name="Origin">The sender of the request.</param>
/// <param name="Brokers">The brokers, among which are the preferred replicas and the followers with their epochs.</param>
/// <param name="Acls">The access control entries.</param>
internal readonly record struct FetchCircumstances(FetchOrigin Origin, ClusterImage? Brokers, AclsImage? Acls)
{
    /// <summary>Returns whether nothing has changed. Images are compared by reference, which takes constant time.</summary>
    public bool AreSameAs(in FetchCircumstances other) =>
        ReferenceEquals(Brokers, other.Brokers) && ReferenceEquals(Acls, other.Acls) && Origin == other.Origin;
}
