using Moldau.Protocol.Messages;
using Moldau.Simulation;
using Moldau.Storage.Files;

namespace Moldau.Broker.Tests.Node;

/// <summary>Tests that a replica keeps what it truncates for a leader that may have lost acknowledged records, and nothing else.</summary>
public sealed class CutRecordsTests : TailScenario
{
    private static readonly (string, string) NoJournal = ("moldau.journal.bytes", "0");
    private static readonly string[] Lost = ["02", "03", "04"];

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Replicas_that_return_after_a_power_failure_keep_the_tail_that_the_leader_has_lost(bool isRestarted) =>
        Run(
            async () =>
            {
                await CreateAndWriteAsync(1, records: 5, 1, 2, 3);
                CutPower();
                await LeadShortenedAsync(1, Controller);
                if (isRestarted)
                {
                    Cluster.World.Network.Block(Cluster.Machines[0], Cluster.Machines[1]);
                    await Cluster.StartAsync(2);
                    await Cluster.StopAsync(2);
                    Cluster.World.Network.Heal();
                }

                await Cluster.StartAllAsync(2, 3);

                await AssertNothingLostAsync(1, 2, 3);
                Assert.Equal(Lost, StrayValuesOf(2));
                Assert.Equal(Lost, StrayValuesOf(3));
                Assert.Contains(Cluster.Node(3).Context.Logger.Failures!.Read(), static failure => failure.Id == 808);
            },
            NoJournal
        );

    [Fact]
    public void A_running_replica_that_could_not_be_reached_keeps_the_tail_that_the_leader_has_lost() =>
        Run(
            async () =>
            {
                await CreateAndWriteAsync(1, records: 5, 1, 2);
                Cluster.Machines[1].Pause();
                await Cluster.UntilAsync(() => Registration(0).Isr is [1]);
                Cluster.Machines[0].PowerCut();
                Cluster.Machines[0].Start();
                await LeadShortenedAsync(1);

                Cluster.Machines[1].Resume();

                await AssertNothingLostAsync(1, 2);
                Assert.Equal(Lost, StrayValuesOf(2));
            },
            NoJournal
        );

    [Fact]
    public void A_replica_that_was_shut_down_keeps_committed_records_that_the_last_one_in_sync_has_lost() =>
        Run(
            async () =>
            {
                await LeadWithoutBroker2Async();

                await Cluster.StartAsync(2);

                await AssertNothingLostAsync(1, 2);
                Assert.Equal(Lost, StrayValuesOf(2));
            },
            NoJournal
        );

    [Fact]
    public void A_leader_that_has_crashed_keeps_what_the_winner_of_an_unclean_election_lacks() =>
        Run(
            async () =>
            {
                await CreateAndWriteAsync(1, records: 2, 2, 1);
                Cluster.World.Network.Block(Cluster.Machines[1], Cluster.Machines[0]);
                await WriteAsync(3);
                await Cluster.UntilAsync(() => Registration(0).Isr is [2]);
                Cluster.Kill(2);
                await Cluster.UntilAsync(() => !Registration(0).HasLeader);
                await Cluster.AskAsync(
                    1,
                    new ElectLeadersRequest { ElectionType = 1, TopicPartitions = [new() { Topic = "t", Partitions = [0] }] },
                    2
                );
                await Cluster.UntilAsync(() => Registration(0).Leader == 1);
                Written = 2;
                Cluster.World.Network.Heal();

                await Cluster.StartAsync(2);

                await AssertNothingLostAsync(1, 2);
                Assert.Equal(Lost, StrayValuesOf(2));
            },
            ("replica.lag.time.max.ms", "5000")
        );

    [Fact]
    public void A_replica_that_cannot_keep_them_truncates_only_if_unclean_elections_are_allowed() =>
        Run(
            async () =>
            {
                await LeadWithoutBroker2Async();
                Cluster.Machines[1].Disk.Faults.Rule = static each =>
                    each.Path.Contains("-stray/", StringComparison.Ordinal) ? DiskFailure.Full : null;
                await Cluster.StartAsync(2);
                await PassAsync(TimeSpan.FromSeconds(30));
                Assert.Equal(["00", "01", .. Lost], ValuesOf(Cluster.Replica(2, "t")!.Log));

                await Cluster.StopAsync(2);
                await Cluster.StartWithAsync(2, ("unclean.leader.election.enable", "true"));

                await AssertNothingLostAsync(1, 2);
                Assert.Empty(StrayValuesOf(2));
            },
            NoJournal
        );

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_deposed_leader_keeps_nothing_if_its_successor_was_in_sync(bool isKilled) =>
        Run(async () =>
        {
            await CreateAndWriteAsync(1, records: 2, 1, 2, 3);
            await Cluster.StopAsync(3);
            await Cluster.StartAsync(3);
            await Cluster.UntilAsync(() => Registration(0).Isr.Length == 3);
            await PassAsync(TimeSpan.FromSeconds(5));
            foreach (SimulatedHost other in Cluster.Machines.Skip(1))
                Cluster.World.Network.Block(Cluster.Machines[0], other);
            await Cluster.AskAsync(1, Batches.Produce("t", 0, Batches.Of(0, "xx"), acks: 1), 9);
            await Cluster.UntilAsync(() => Cluster.Replica(1, "t")!.Log.FlushedOffset == 3);
            if (isKilled)
                Cluster.Kill(1);
            await Cluster.UntilAsync(() => Cluster.Replica(2, "t")!.Leadership.Leader == 2);

            Cluster.World.Network.Heal();
            if (isKilled)
                await Cluster.StartAsync(1);

            await Cluster.UntilAsync(() => Registration(0).Leader == 2);
            await AssertNothingLostAsync(1, 2, 3);
            Assert.Single(Lines.Of(73));
            Assert.Empty(StrayValuesOf(1));
        });

    private async Task LeadWithoutBroker2Async()
    {
        await CreateAndWriteAsync(1, records: 5, 1, 2);
        await PassAsync(TimeSpan.FromSeconds(2));
        await Cluster.StopAsync(2);
        Cluster.Machines[0].PowerCut();
        Cluster.Machines[0].Start();
        await LeadShortenedAsync(1);
    }

    // The offsets of the lost records are used again.
    private async Task LeadShortenedAsync(params int[] starting)
    {
        Shorten(records: Written = 2);
        await Cluster.StartAllAsync(starting);
        await Cluster.UntilAsync(() => Registration(0) is { Leader: 1, Isr: [1] });
        await WriteAsync(1);
    }
}
