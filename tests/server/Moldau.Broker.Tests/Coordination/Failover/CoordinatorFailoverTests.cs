using Moldau.Protocol;

namespace Moldau.Broker.Tests.Coordination.Failover;

/// <summary>
/// Tests group coordinators while the leadership of their partition moves between brokers, back again, and is lost during writes and loads.
/// </summary>
public sealed class CoordinatorFailoverTests
{
    private const ulong Seeds = 200;

    [Fact]
    public void No_coordinator_answers_less_than_its_predecessor_has_acknowledged()
    {
        int answers = 0,
            elections = 0;
        for (ulong seed = 1; seed <= Seeds; seed++)
        {
            CoordinatorCluster.Run(seed, async cluster =>
            {
                long acknowledged = -1;
                Task observer = ObserveAsync();
                for (int offset = 0; offset < 150; offset++)
                {
                    if (await cluster.Connect().CommitAsync(offset) == ErrorCode.None)
                        acknowledged = offset;
                    else
                        await cluster.Delay(cluster.Random.Below(10));
                }

                await observer;
                elections += cluster.Elections;

                async Task ObserveAsync()
                {
                    for (int i = 0; i < 100; i++)
                    {
                        await cluster.Delay(cluster.Random.Below(20));
                        GroupClient client = cluster.Connect();
                        long before = acknowledged;
                        if (await client.FetchAsync(requireStable: i % 2 == 0) is not { } offset || !cluster.IsCurrent(client))
                            continue;
                        answers++;
                        Assert.True(offset >= before, $"seed {seed}: {offset} after {before} was acknowledged");
                    }
                }
            });
        }

        Assert.True(answers > (int)Seeds * 10 && elections > (int)Seeds * 5, $"{answers} answers, {elections} elections");
    }

    [Fact]
    public void A_partition_has_one_owner_in_each_generation()
    {
        int generations = 0;
        for (ulong seed = 1; seed <= Seeds; seed++)
        {
            CoordinatorCluster.Run(seed, async cluster =>
            {
                var owners = new GroupOwners();
                Task[] members =
                [
                    .. Enumerable
                        .Range(0, 3)
                        .Select(_ => new GroupMember(cluster.Connect, owners, cluster.Scheduler, cluster.Random).RunAsync(100)),
                ];
                foreach (Task member in members)
                    await member;
                generations += owners.Generations;
            });
        }

        Assert.True(generations > (int)Seeds * 3, $"{generations} generations");
    }
}
