using Moldau.Operations.Balancing;
using Moldau.Operations.Moving;
using Moldau.Protocol;
using Moldau.Web.Visitors;
using static Moldau.Cli.Fixtures.Diagnosing.Visit;

namespace Moldau.Operations.Tests.Moving;

/// <summary>Runs a plan of two stages, each of which moves a partition from broker 1 to broker 2.</summary>
public sealed class MoveExecutorTests
{
    private const long Bytes = 5_000_000;
    private static readonly PlannedMove First = new(new TopicPartition("orders", 0), [1], [2], Bytes),
        Second = new(new TopicPartition("orders", 1), [1], [2], Bytes);
    private static readonly BalancePlan Plan = new([First, Second], [], [])
    {
        Stages =
        [
            [First],
            [Second],
        ],
    };

    [Fact]
    public async Task A_stage_waits_until_the_disks_have_room_for_it()
    {
        await using Ward ward = await StartAsync();
        await using ServerAccess access = AccessTo(ward.Bootstrap);
        PlannedMove large = Second with { Bytes = AilingDisk.Size / 4 };
        var executor = new MoveExecutor(
            access,
            Plan with
            {
                Stages =
                [
                    [First],
                    [large],
                ],
            },
            []
        );
        ward.Disks[1].Free = AilingDisk.Size / 4;

        await UntilAsync(async () => !await executor.StepAsync() && executor.Ledger.Arrived.Count == 1);
        Assert.False(await executor.StepAsync());
        Assert.Equal("1 of 2 partitions changed, 1 not started", executor.Ledger.Tally());

        ward.Disks[1].Free = AilingDisk.Size / 2;
        await UntilAsync(executor.StepAsync);
        Assert.Equal(("2 of 2 partitions changed", null), (executor.Ledger.Tally(), executor.Interruption));
    }

    [Fact]
    public async Task Moves_that_have_lost_their_throttle_are_taken_back()
    {
        await using Ward ward = await StartAsync();
        await using ServerAccess access = AccessTo(ward.Bootstrap);
        // A move to a broker that is down cannot end, with or without a throttle.
        await ward.Nodes.StopAsync(2);
        await ward.SettleAsync();
        var executor = new MoveExecutor(access, Plan, []);
        await executor.ThrottleAsync(1000);
        await UntilAsync(async () => !await executor.StepAsync() && executor.Ledger.Running.Count == 1);

        await executor.Throttle.ClearAsync();

        await UntilAsync(executor.StepAsync);
        Assert.Equal(
            ("0 of 2 partitions changed, 1 cancelled, 1 not started", "somebody has removed its throttle"),
            (executor.Ledger.Tally(), executor.Interruption)
        );
        Assert.Empty(await access.Admin.Replicas.ListReassignmentsAsync(Cancellation));
    }

    private static async Task<Ward> StartAsync()
    {
        Ward ward = await Ward.StartAsync(2);
        await ward.CreateAsync(
            "orders",
            [
                [1],
                [1],
            ]
        );
        return ward;
    }
}
