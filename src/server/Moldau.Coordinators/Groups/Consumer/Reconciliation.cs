using Moldau.Protocol;

namespace Moldau.Coordinators.Groups.Consumer;

/// <summary>
/// Moves a member towards its target assignment. It first gives up what it is not to have, and enters the next epoch when it has: only then
/// can it get partitions, and only those that nobody else has.
/// </summary>
internal static class Reconciliation
{
    /// <summary>Returns the next assignment of a member, or the same one if it cannot proceed.</summary>
    /// <param name="group">The group.</param>
    /// <param name="member">The member.</param>
    /// <param name="isSubscribed">Returns whether the member subscribes to a topic.</param>
    /// <param name="owned">The partitions that the member says it has; null if it does not say.</param>
    public static MemberAssignment Next(
        ConsumerGroup group,
        ConsumerMember member,
        Func<Uuid, bool> isSubscribed,
        IReadOnlySet<TopicIdPartition>? owned
    )
    {
        MemberAssignment current = member.Assignment;
        bool isRevoking = current.State == MemberState.UnrevokedPartitions && StillOwns(current.Revoking.Keys, owned);
        return isRevoking || current.IsReconciledTo(group.AssignmentEpoch)
            ? WithoutUnsubscribed(current, isSubscribed, owned)
            : Advance(group, member, isSubscribed, owned);
    }

    /// <summary>Takes away the partitions of topics that the member has unsubscribed from, without waiting for a new target.</summary>
    private static MemberAssignment WithoutUnsubscribed(
        MemberAssignment current,
        Func<Uuid, bool> isSubscribed,
        IReadOnlySet<TopicIdPartition>? owned
    )
    {
        if (current.Assigned.Keys.All(partition => isSubscribed(partition.TopicId)))
            return current;
        var kept = new Dictionary<TopicIdPartition, int>();
        var revoking = new Dictionary<TopicIdPartition, int>(current.Revoking);
        foreach ((TopicIdPartition partition, int epoch) in current.Assigned)
            (isSubscribed(partition.TopicId) ? kept : revoking).Add(partition, epoch);
        return StillOwns(revoking.Keys, owned)
            ? Revoke(current, kept, revoking)
            : current with
            {
                PreviousEpoch = current.Epoch,
                Assigned = kept,
            };
    }

    private static MemberAssignment Advance(
        ConsumerGroup group,
        ConsumerMember member,
        Func<Uuid, bool> isSubscribed,
        IReadOnlySet<TopicIdPartition>? owned
    )
    {
        MemberAssignment current = member.Assignment;
        var assigned = new Dictionary<TopicIdPartition, int>();
        var missing = new List<TopicIdPartition>();
        foreach ((Uuid topic, int[] partitions) in group.TargetOf(member.Id))
        {
            if (!isSubscribed(topic))
                continue;
            foreach (int number in partitions)
            {
                var partition = new TopicIdPartition(topic, number);
                if (current.Assigned.TryGetValue(partition, out int epoch))
                    assigned.Add(partition, epoch);
                else
                    missing.Add(partition);
            }
        }

        Dictionary<TopicIdPartition, int> revoking = current.Assigned.Where(pair => !assigned.ContainsKey(pair.Key)).ToDictionary();
        if (StillOwns(revoking.Keys, owned))
            return Revoke(current, assigned, revoking);

        bool isWaiting = false;
        foreach (TopicIdPartition partition in missing)
        {
            if (group.OwnerOf(partition) is { } owner && owner != member.Id)
                isWaiting = true;
            else
                assigned.Add(partition, group.AssignmentEpoch);
        }

        return new MemberAssignment
        {
            Epoch = group.AssignmentEpoch,
            PreviousEpoch = current.Epoch,
            State = isWaiting ? MemberState.UnreleasedPartitions : MemberState.Stable,
            Assigned = assigned,
        };
    }

    private static MemberAssignment Revoke(
        MemberAssignment current,
        Dictionary<TopicIdPartition, int> kept,
        Dictionary<TopicIdPartition, int> revoking
    ) =>
        new()
        {
            Epoch = current.Epoch,
            PreviousEpoch = current.Epoch,
            State = MemberState.UnrevokedPartitions,
            Assigned = kept,
            Revoking = revoking,
        };

    /// <summary>Returns whether the member may still use one of the partitions. If it does not say what it has, that is assumed.</summary>
    private static bool StillOwns(IEnumerable<TopicIdPartition> partitions, IReadOnlySet<TopicIdPartition>? owned) =>
        partitions.Any(partition => owned?.Contains(partition) ?? true);
}
