using Moldau.Protocol.Messages;

namespace Moldau.Broker.Tests.Node;

/// <summary>
/// Limits the work of a node without clients. Counts the steps of the simulated world, which do not depend on the machine: continuations,
/// timers and completed disk operations.
/// </summary>
public sealed class IdleTests
{
    private const int Partitions = 500;
    private static readonly TimeSpan Settle = TimeSpan.FromSeconds(30),
        Idle = TimeSpan.FromMinutes(2);

    /// <summary>
    /// Enough for heartbeats and periodic checks. Metadata records such as no-op records would take seven times as many steps; an idle
    /// single node must write none.
    /// </summary>
    private const long StepsPerSecondMax = 8;

    [Fact]
    public void Idle_partitions_cause_no_work()
    {
        long few = IdleSteps(1),
            many = IdleSteps(Partitions);
        TestContext.Current.TestOutputHelper?.WriteLine($"{few} steps with one partition, {many} with {Partitions}");
        Assert.InRange(many, 0, few + (few / 10));
    }

    [Fact]
    public void An_idle_node_takes_only_a_few_steps_per_second() =>
        Assert.InRange(IdleSteps(1), 1, (long)Idle.TotalSeconds * StepsPerSecondMax);

    private static long IdleSteps(int partitions)
    {
        long steps = 0;
        NodeWorld.Run(async world =>
        {
            await world.CreateTopicAsync("t", partitions);
            RawClient client = await world.ConnectAsync();
            for (int i = 0; i < partitions; i++)
                await client.AskAsync<ProduceResponse>(Batches.Produce("t", i, Batches.Of(world.Now(), "v")), 9);
            await world.Scheduler.Delay(Settle);
            long before = world.World.Steps;
            await world.Scheduler.Delay(Idle);
            steps = world.World.Steps - before;
        });
        return steps;
    }
}
