using System.Collections.Immutable;
using Moldau.Metadata.Image;
using Moldau.Protocol;

namespace Moldau.Metadata.Control;

/// <summary>Creates partitions with the replicas that a client or <see cref="ReplicaPlacer"/> has chosen.</summary>
internal sealed class PartitionAssignment(ControllerState state, PartitionControl partitions, ReplicaPlacer placer)
{
    /// <summary>
    /// Creates a partition with the replicas that a client has chosen. Returns INVALID_REPLICA_ASSIGNMENT if that is not possible.
    /// </summary>
    /// <param name="replicas">The brokers. The first active one becomes the leader.</param>
    /// <param name="replicationFactor">The replication factor of the partitions before; null for the first.</param>
    /// <param name="number">The number of the partition, for the message.</param>
    /// <param name="demand">What the brokers of the topic must enforce; null for nothing.</param>
    /// <param name="partition">The partition.</param>
    internal ApiError Manual(
        ImmutableArray<int> replicas,
        int? replicationFactor,
        int number,
        ReplicaDemand? demand,
        out PartitionRegistration? partition
    )
    {
        partition = null;
        ApiError error = Check(replicas, replicationFactor, demand);
        if (error.IsFailure)
            return error;
        partition = New(replicas);
        return partition is null
            ? Invalid(
                $"All brokers specified in the manual partition assignment for partition {number} are fenced or in controlled shutdown."
            )
            : ApiError.None;
    }

    /// <summary>
    /// Creates partitions with replicas that the controller chooses. Returns INVALID_REPLICATION_FACTOR if that is not possible.
    /// </summary>
    internal ApiError Automatic(
        int count,
        short replicationFactor,
        ReplicaDemand? demand,
        out ImmutableArray<PartitionRegistration> created
    )
    {
        created = [];
        ApiError error = placer.Place(count, replicationFactor, demand, out ImmutableArray<ImmutableArray<int>> placed);
        if (error.IsFailure)
        {
            string older =
                demand is not null && !state.Cluster.Brokers.Values.All(each => demand.IsMetBy(each))
                    ? $" Brokers that run {demand.Lacking} do not count."
                    : "";
            return error with { Message = $"Unable to replicate the partition {replicationFactor} time(s): {error.Message}{older}" };
        }

        var result = ImmutableArray.CreateBuilder<PartitionRegistration>(count);
        foreach (ImmutableArray<int> replicas in placed)
        {
            if (New(replicas) is not { } partition)
            {
                return new ApiError(
                    ErrorCode.InvalidReplicationFactor,
                    $"Unable to replicate the partition {replicationFactor} time(s): All brokers are currently fenced or in controlled shutdown."
                );
            }

            result.Add(partition);
        }

        created = result.ToImmutable();
        return ApiError.None;
    }

    /// <summary>Checks that the replicas that a client has chosen are different registered brokers.</summary>
    internal ApiError Check(ImmutableArray<int> replicas, int? replicationFactor, ReplicaDemand? demand)
    {
        if (replicas.IsEmpty)
            return Invalid("The manual partition assignment includes an empty replica list.");
        int previous = -1;
        foreach (int id in replicas.Order())
        {
            if (state.Cluster.Broker(id) is not { } broker)
                return Invalid($"The manual partition assignment includes broker {id}, but no such broker is registered.");
            if (!broker.HasUncordonedDirectories)
                return Invalid($"The manual partition assignment includes broker {id}, but all its log directories are cordoned.");
            if (demand?.IsMetBy(broker) == false)
                return Invalid(demand.Explain(id));
            if (id == previous)
                return Invalid($"The manual partition assignment includes the broker {id} more than once.");
            previous = id;
        }

        return replicationFactor is { } expected && expected != replicas.Length
            ? Invalid(
                $"The manual partition assignment includes a partition with {replicas.Length} replica(s), but this is not consistent with previous partitions, which have {expected} replica(s)."
            )
            : ApiError.None;
    }

    private static ApiError Invalid(string message) => new(ErrorCode.InvalidReplicaAssignment, message);

    /// <summary>Returns null if no replica can become the leader.</summary>
    private PartitionRegistration? New(ImmutableArray<int> replicas)
    {
        ImmutableArray<int> isr = [.. replicas.Where(state.Cluster.IsActive)];
        return isr.IsEmpty
            ? null
            : new PartitionRegistration
            {
                Replicas = replicas,
                Directories = [.. replicas.Select(partitions.DefaultDirectory)],
                Isr = isr,
                Leader = isr.FirstOrDefault(id => !state.Demotions.Covers(id, partitions.DefaultDirectory(id)), isr[0]),
                LeaderEpoch = 0,
                PartitionEpoch = 0,
            };
    }
}
