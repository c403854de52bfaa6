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
    /// <param name="isMirrored">Whether the topic has a write mode, which all its brokers must know.</param>
    /// <param name="partition">The partition.</param>
    internal ApiError Manual(
        ImmutableArray<int> replicas,
        int? replicationFactor,
        int number,
        bool isMirrored,
        out PartitionRegistration? partition
    )
    {
        partition = null;
        ApiError error = Check(replicas, replicationFactor, isMirrored);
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
    internal ApiError Automatic(int count, short replicationFactor, bool isMirrored, out ImmutableArray<PartitionRegistration> created)
    {
        created = [];
        ApiError error = placer.Place(count, replicationFactor, isMirrored, out ImmutableArray<ImmutableArray<int>> placed);
        if (error.IsFailure)
        {
            string older =
                isMirrored && state.Cluster.Brokers.Values.Any(static each => !each.ServesMirrors)
                    ? " Brokers that run Apache Kafka or a release without mirrors do not count."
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
    internal ApiError Check(ImmutableArray<int> replicas, int? replicationFactor, bool isMirrored)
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
            if (isMirrored && !broker.ServesMirrors)
                return Invalid($"Broker {id} runs Apache Kafka or a release without mirrors, and cannot have a replica of a mirror topic.");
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
