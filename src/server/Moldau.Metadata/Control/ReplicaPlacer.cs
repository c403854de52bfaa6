using System.Collections.Immutable;
using Moldau.Metadata.Image;
using Moldau.Protocol;

namespace Moldau.Metadata.Control;

/// <summary>
/// Chooses the brokers for new partitions. Leaders are distributed round-robin over the racks and over the brokers of each rack. The other
/// replicas of a partition go to the following racks, so that the loss of a rack affects as few of them as possible. Fenced brokers are
/// used last and never lead. The first rack and broker are random, and the order is shuffled after each round, so that partitions do not
/// always share the same brokers.
/// </summary>
internal sealed class ReplicaPlacer(ControllerState state, BrokerHeartbeats heartbeats, IControllerRandom random)
{
    /// <summary>Chooses the replicas of partitions. Returns INVALID_REPLICATION_FACTOR if there are too few brokers.</summary>
    internal ApiError Place(
        int partitionCount,
        short replicationFactor,
        ReplicaDemand? demand,
        out ImmutableArray<ImmutableArray<int>> placed
    )
    {
        placed = [];
        var racks = new SortedDictionary<string, Rack>(StringComparer.Ordinal);
        int total = 0,
            unfenced = 0,
            cordoned = 0;
        foreach (BrokerRegistration broker in state.Cluster.Brokers.Values)
        {
            if (!heartbeats.IsUsable(broker) || demand?.IsMetBy(broker) == false)
                continue;
            if (!broker.HasUncordonedDirectories)
            {
                cordoned++;
                continue;
            }

            // Brokers without a rack sort first, and are not in the same group as those of a rack with an empty name.
            string name = broker.Rack is null ? "" : "r" + broker.Rack;
            if (!racks.TryGetValue(name, out Rack? rack))
                racks[name] = rack = new Rack();
            (broker.Fenced ? rack.Fenced : rack.Unfenced).Brokers.Add(broker.Id);
            total++;
            if (!broker.Fenced)
                unfenced++;
        }

        if (replicationFactor <= 0)
        {
            return new ApiError(
                ErrorCode.InvalidReplicationFactor,
                $"Invalid replication factor {replicationFactor}: the replication factor must be positive."
            );
        }

        if (unfenced == 0)
        {
            return new ApiError(
                ErrorCode.InvalidReplicationFactor,
                cordoned == 0
                    ? "All brokers are currently fenced."
                    : "All brokers are currently fenced, or have all their log directories cordoned."
            );
        }

        if (replicationFactor > total)
        {
            return new ApiError(
                ErrorCode.InvalidReplicationFactor,
                $"The target replication factor of {replicationFactor} cannot be reached because only {total} broker(s) are registered{(cordoned == 0 ? "" : " or some brokers have all their log directories cordoned")}."
            );
        }

        placed = PlaceAll([.. racks.Values], unfenced, partitionCount, replicationFactor);
        return ApiError.None;
    }

    private ImmutableArray<ImmutableArray<int>> PlaceAll(Rack[] racks, int unfenced, int partitionCount, int replicationFactor)
    {
        foreach (Rack rack in racks)
            rack.Start(random);
        int offset = random.Next(racks.Length),
            round = 0;
        var placed = ImmutableArray.CreateBuilder<ImmutableArray<int>>(partitionCount);
        for (int partition = 0; partition < partitionCount; partition++)
        {
            if (round == unfenced && unfenced > 1)
            {
                Shuffle(racks);
                foreach (Rack rack in racks)
                    rack.Reshuffle(random);
                round = 0;
            }

            if (offset == racks.Length)
                offset = 0;
            placed.Add(PlaceOne(racks, offset, round, replicationFactor));
            round++;
            offset++;
        }

        return placed.ToImmutable();
    }

    private static ImmutableArray<int> PlaceOne(Rack[] racks, int offset, int round, int replicationFactor)
    {
        var replicas = ImmutableArray.CreateBuilder<int>(replicationFactor);
        int leaderRack = offset,
            leader;
        while ((leader = racks[leaderRack].Unfenced.Next(round)) < 0)
            leaderRack = (leaderRack + 1) % racks.Length;
        replicas.Add(leader);

        // Skips the rack of the leader in the first pass, because it already has a replica.
        int rack = offset;
        while (replicas.Count < replicationFactor)
        {
            if (rack == leaderRack)
                leaderRack = -1;
            else if (racks[rack].Next(round) is >= 0 and var replica)
                replicas.Add(replica);
            rack = (rack + 1) % racks.Length;
        }

        return replicas.ToImmutable();
    }

    private void Shuffle<T>(IList<T> items)
    {
        for (int i = items.Count - 1; i > 0; i--)
        {
            int j = random.Next(i + 1);
            (items[i], items[j]) = (items[j], items[i]);
        }
    }

    /// <summary>
    /// Returns the brokers of a rack round-robin. Each round returns every broker once, and begins one broker further than the round
    /// before.
    /// </summary>
    private sealed class BrokerRing
    {
        private int round = -1,
            returned,
            start;

        internal List<int> Brokers { get; } = [];

        internal void Start(IControllerRandom random)
        {
            if (Brokers.Count > 0)
                start = random.Next(Brokers.Count);
        }

        internal void Reshuffle(IControllerRandom random)
        {
            for (int i = Brokers.Count - 1; i > 0; i--)
            {
                int j = random.Next(i + 1);
                (Brokers[i], Brokers[j]) = (Brokers[j], Brokers[i]);
            }

            round = -1;
        }

        /// <summary>Returns the next broker of a round; -1 if all were returned.</summary>
        internal int Next(int current)
        {
            if (Brokers.Count == 0)
                return -1;
            if (round != current)
                (round, returned, start) = (current, 0, (start + 1) % Brokers.Count);
            return returned == Brokers.Count ? -1 : Brokers[(start + returned++) % Brokers.Count];
        }
    }

    private sealed class Rack
    {
        internal BrokerRing Fenced { get; } = new();

        internal BrokerRing Unfenced { get; } = new();

        internal void Start(IControllerRandom random)
        {
            Fenced.Start(random);
            Unfenced.Start(random);
        }

        internal void Reshuffle(IControllerRandom random)
        {
            Fenced.Reshuffle(random);
            Unfenced.Reshuffle(random);
        }

        internal int Next(int round) => Unfenced.Next(round) is >= 0 and var broker ? broker : Fenced.Next(round);
    }
}
