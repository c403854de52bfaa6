using Moldau.Client.Admin;
using Moldau.Operations.Diagnosing;
using Moldau.Protocol;

namespace Moldau.Operations.Clusters;

/// <summary>Represents the reasons why none of the reassignments in progress can end.</summary>
/// <param name="Down">The brokers that are down and should receive replicas.</param>
/// <param name="Leaderless">The partitions that cannot be copied, because they have no leader.</param>
internal sealed record MoveObstacles(IReadOnlyList<int> Down, IReadOnlyList<TopicPartition> Leaderless)
{
    /// <summary>Returns the obstacles; null if a reassignment can go on, or if there is none.</summary>
    /// <param name="moves">The reassignments in progress.</param>
    /// <param name="alive">The brokers that are up.</param>
    /// <param name="leaderless">The partitions without a leader.</param>
    public static MoveObstacles? Of(
        IReadOnlyCollection<PartitionReassignment> moves,
        IReadOnlySet<int> alive,
        IReadOnlySet<TopicPartition> leaderless
    )
    {
        PartitionReassignment[] led = [.. moves.Where(move => !leaderless.Contains(move.Partition))];
        if (moves.Count == 0 || led.Any(move => move.Adding.All(alive.Contains)))
            return null;
        return new MoveObstacles(
            [.. led.SelectMany(static move => move.Adding).Where(broker => !alive.Contains(broker)).Distinct().Order()],
            [.. moves.Select(static move => move.Partition).Where(leaderless.Contains)]
        );
    }

    /// <summary>Returns the obstacles and what to do about them, as sentences.</summary>
    public string Explain()
    {
        List<string> sentences = [];
        if (Down.Count > 0)
            sentences.Add(
                $"Moves wait for brokers that are down: {string.Join(", ", Down)}. Start them, or move their replicas elsewhere: moldau cluster drain {Down[0]}"
            );
        if (Leaderless.Count > 0)
        {
            string names = Phrases.List(Leaderless.Select(static each => $"{each}"));
            sentences.Add(
                $"Without a leader nothing can be copied from {names}. Start the brokers that have the records, "
                    + $"or cancel these moves: moldau topic move {Leaderless[0].Topic} -p {Leaderless[0].Partition} --cancel"
            );
        }

        return string.Join(". ", sentences);
    }
}
