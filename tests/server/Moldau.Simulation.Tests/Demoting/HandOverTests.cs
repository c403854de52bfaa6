using Moldau.Protocol;
using Moldau.Simulation.Tests.Clusters;

namespace Moldau.Simulation.Tests.Demoting;

/// <summary>Tests leaders that give up a partition while their followers lack records that were acknowledged with <c>acks=1</c>.</summary>
public sealed class HandOverTests
{
    private const string Report = "were acknowledged with acks=1, and may be lost";

    private static readonly string[] Roles = [.. PlainCluster.WithOwnController, SimulatedCluster.Broker];

    [Theory]
    [InlineData("shutdown")]
    [InlineData("election")]
    [InlineData("rebalance")]
    [InlineData("fewer replicas")]
    [InlineData("other replicas")]
    [InlineData("full disk")]
    [InlineData("slow disk")]
    [InlineData("stall")]
    public void The_successor_has_every_acknowledged_record(string cause) =>
        PlainCluster.Run(1, Roles, cause == "rebalance" ? ["leader.imbalance.check.interval.seconds=5"] : [], async plain =>
        {
            foreach (int follower in (int[])[2, 3, 5])
                plain.World.Network.Slow(plain[1].Host, plain[follower].Host, TimeSpan.FromMilliseconds(200));
            List<string> acknowledged = [];
            Task writing = WriteUntilRefusedAsync(plain, acknowledged);
            await plain.PassAsync(1);

            await CauseAsync(plain, cause);
            await plain.UntilAsync(20, () => writing.IsCompleted && plain.Partition.Leader > 1);
            await writing;
            await plain.PassAsync(3);

            Assert.True(acknowledged.Count > 20);
            Assert.Empty(acknowledged.Except(await plain.ReadAsync()));
            Assert.DoesNotContain(plain.Warnings, static each => each.Contains(Report, StringComparison.Ordinal));
        });

    [Theory]
    [InlineData("shutdown", 4)]
    [InlineData("election", 11)]
    [InlineData("fewer replicas", 11)]
    [InlineData("stall", 2)]
    public void The_wait_is_bounded_and_records_that_the_successor_lacks_are_reported(string cause, int seconds) =>
        PlainCluster.Run(2, Roles, [], async plain =>
        {
            foreach (int follower in (int[])[2, 3])
                plain.World.Network.Block(plain[1].Host, plain[follower].Host);
            for (int number = 1; number <= 3; number++)
                Assert.Equal(ErrorCode.None, await plain.ProduceAsync(1, acks: 1, number));
            await plain.PassAsync(1);

            Task caused = CauseAsync(plain, cause);

            await plain.UntilAsync(seconds, () =>
                plain.Warnings.Exists(static each => each.Contains($"Offsets 1 to 3 of plain-0 {Report}", StringComparison.Ordinal))
            );
            await caused;
            Assert.Equal(2, plain.Partition.Leader);
        });

    private static Task CauseAsync(PlainCluster plain, string cause)
    {
        switch (cause)
        {
            case "election":
                return plain.ElectAsync(2, 1, 3);
            case "rebalance":
                return plain.ReassignAsync(2, 1, 3);
            case "fewer replicas":
                return plain.ReassignAsync(2, 3);
            case "other replicas":
                return plain.ReassignAsync(5, 2, 3);
            case "shutdown":
                return plain[1].StopForGoodAsync();
            case "full disk":
                plain.FillDisk(1);
                return plain.ProduceAsync(1, acks: 1, -1, keyBytes: 500_000);
            case "slow disk":
                _ = Slowness.OfDisk(plain.World, plain[1].Host, 80);
                break;
            default:
                _ = Slowness.OfStall(plain.World, plain[1].Host, 5);
                break;
        }

        return Task.CompletedTask;
    }

    private static async Task WriteUntilRefusedAsync(PlainCluster plain, List<string> acknowledged)
    {
        try
        {
            for (int number = 1; await plain.ProduceAsync(1, acks: 1, number) == ErrorCode.None; number++, await plain.PassAsync(0.02))
                acknowledged.Add($"{number}");
        }
        catch (IOException)
        {
            // The broker has stopped.
        }
    }
}
