namespace Moldau.Broker.Tests.Coordination.Failover;

/// <summary>Records which member has got each partition in each generation, and fails if there are two.</summary>
internal sealed class GroupOwners
{
    private readonly Dictionary<(int Generation, byte Partition), string> owners = [];

    public int Generations => owners.Keys.Select(static key => key.Generation).Distinct().Count();

    public void Add(int generation, byte partition, string memberId)
    {
        if (owners.TryAdd((generation, partition), memberId))
            return;
        Assert.True(owners[(generation, partition)] == memberId, $"partition {partition} has two owners in generation {generation}");
    }
}
