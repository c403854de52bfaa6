namespace Moldau.Raft.Tests.Model;

public sealed class ModelTests
{
    /// <summary>Environment variable MOLDAU_RAFT_SEED runs a single seed.</summary>
    private static readonly string? OnlySeed = Environment.GetEnvironmentVariable("MOLDAU_RAFT_SEED");

    /// <summary>Environment variable MOLDAU_RAFT_SEEDS sets the number of seeds of each of the ten blocks, for longer runs.</summary>
    private static readonly int SeedsPerBlock = int.Parse(Environment.GetEnvironmentVariable("MOLDAU_RAFT_SEEDS") ?? "30");

    public static TheoryData<int> Blocks => [.. Enumerable.Range(0, 10)];

    [Theory]
    [MemberData(nameof(Blocks))]
    public void Raft_is_safe_with_three_replicas_under_message_loss_and_power_failures(int block)
    {
        (int commits, int elections, _) = Run(block, replicas: 3);
        // Guards against a model in which nothing happens.
        Assert.True(commits > SeedsPerBlock * 50, $"only {commits} commits");
        Assert.True(elections > SeedsPerBlock * 2, $"only {elections} elections");
    }

    [Theory]
    [MemberData(nameof(Blocks))]
    public void Raft_is_safe_while_the_voters_change(int block)
    {
        (int commits, int elections, int voterSets) = Run(block, replicas: 5);
        Assert.True(commits > SeedsPerBlock * 50, $"only {commits} commits");
        Assert.True(elections > SeedsPerBlock * 2, $"only {elections} elections");
        Assert.True(voterSets > SeedsPerBlock * 2, $"only {voterSets} voter sets");
    }

    [Fact]
    public void Raft_is_safe_when_voters_lose_records_that_they_have_acknowledged()
    {
        int losses = 0;
        for (int seed = 0; seed < 5 * SeedsPerBlock; seed++)
        {
            var cluster = new ModelCluster(seed) { DamagesLogs = true };
            Exception? failure = Record.Exception(() =>
            {
                cluster.Run(3000);
                cluster.Settle();
            });
            Assert.True(failure is null, $"seed {seed}: {failure}");
            losses += cluster.Losses;
        }

        Assert.True(losses > SeedsPerBlock * 10, $"only {losses} losses");
    }

    private static (int Commits, int Elections, int VoterSetCodec) Run(int block, int replicas)
    {
        (int commits, int elections, int voterSets) = (0, 0, 0);
        for (int i = 0; i < SeedsPerBlock; i++)
        {
            int seed = OnlySeed is null ? block * SeedsPerBlock + i : int.Parse(OnlySeed);
            try
            {
                var cluster = new ModelCluster(seed, replicas);
                cluster.Run(replicas == 3 ? 3000 : 6000);
                cluster.Settle();
                commits += cluster.CommittedCount;
                elections += cluster.Elections;
                voterSets += cluster.VoterSets;
            }
            catch (Exception failure)
            {
                throw new InvalidOperationException($"seed {seed} (repeat with MOLDAU_RAFT_SEED={seed})", failure);
            }
        }

        return (commits, elections, voterSets);
    }
}
