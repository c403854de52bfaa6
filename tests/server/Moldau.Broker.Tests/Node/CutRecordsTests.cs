using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime.Files;
using Moldau.Simulation;
using Moldau.Simulation.Disk;

namespace Moldau.Broker.Tests.Node;

/// <summary>Tests that a replica keeps what it truncates for a leader that may have lost acknowledged records, and nothing else.</summary>
public sealed class CutRecordsTests : TailScenario
{
    private const int BehindHoleKept = 809;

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
                await ReturnWithoutSpaceAsync();

                await Cluster.StopAsync(2);
                await Cluster.StartWithAsync(2, ("unclean.leader.election.enable", "true"));

                await AssertNothingLostAsync(1, 2);
                Assert.Empty(StrayValuesOf(2));
            },
            NoJournal
        );

    [Fact]
    public void A_replica_that_cannot_keep_them_goes_on_without_a_restart_when_the_topic_allows_unclean_elections() =>
        Run(
            async () =>
            {
                await ReturnWithoutSpaceAsync();

                var allow = new IncrementalAlterConfigsRequest.AlterConfigsResource
                {
                    ResourceType = 2,
                    ResourceName = "t",
                    Configs = [new() { Name = "unclean.leader.election.enable", Value = "true" }],
                };
                var request = new IncrementalAlterConfigsRequest { Resources = [allow] };
                Assert.Equal(0, (await Cluster.AskAsync(1, request, 1)).Responses[0].ErrorCode);

                await AssertNothingLostAsync(1, 2);
                Assert.Empty(StrayValuesOf(2));
            },
            NoJournal
        );

    [Fact]
    public void A_replica_that_cannot_keep_them_goes_on_when_space_is_freed() =>
        Run(
            async () =>
            {
                await ReturnWithoutSpaceAsync();

                Cluster.Machines[1].Disk.Faults.Rule = null;

                await AssertNothingLostAsync(1, 2);
                Assert.Equal(Lost, StrayValuesOf(2));
            },
            NoJournal
        );

    [Fact]
    public void Kept_records_are_produced_again_and_their_folder_is_deleted() =>
        Run(
            async () =>
            {
                await LeadWithoutBroker2Async();
                await Cluster.StartAsync(2);
                await Cluster.UntilAsync(() => Registration(0).Isr.Length == 2);

                await ProduceAgainAndDeleteAsync(2);
                await Cluster.StopAsync(2);
                await Cluster.StartAsync(2);
                await Cluster.UntilAsync(() => Registration(0).Isr.Length == 2);
                await WriteAsync(1);

                foreach (int broker in (int[])[1, 2])
                    Assert.Equal(["00", "01", "02", .. Lost, "03"], ValuesOf(Cluster.Replica(broker, "t")!.Log));
                Assert.Empty(StrayValuesOf(2));
            },
            NoJournal
        );

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Records_behind_a_hole_are_produced_again_and_their_folder_is_deleted(bool lacksSpace) =>
        Run(
            async () =>
            {
                const string Kept = "/data/t-0/moldau.behind-hole.8.12";
                string[] behind = ["08", "09", "10", "11"];
                SimulatedDisk disk = Cluster.Machines[0].Disk;
                await CreateAndWriteAsync(1, records: 12, 1);
                CutPower();
                // The first sector has only what was written up to offset 1.
                Written = 2;
                Change(SegmentOf(0), static file => file.Write(2 * BatchBytes, new byte[512 - 2 * BatchBytes]));
                if (lacksSpace)
                {
                    FillUp(disk);
                    await Cluster.StartAllAsync(1, 2, 3, Controller);
                    await UntilKeptInAsync(Kept);
                    Assert.Equal(behind, Batches.Values(new RecordBytes(disk.Damage.Read(Kept))));
                    await Cluster.StopAsync(1);
                    disk.Faults.Rule = null;
                }

                await Cluster.StartAllAsync(lacksSpace ? [1] : [1, 2, 3, Controller]);
                await UntilKeptInAsync("-stray");
                await ProduceAgainAndDeleteAsync(1);
                await WriteAsync(1);

                Assert.Equal(["00", "01", .. behind, "02"], ValuesOf(Cluster.Replica(1, "t")!.Log));
                Assert.DoesNotContain(Kept, disk.Damage.ListFiles());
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

    private static void FillUp(SimulatedDisk disk) =>
        disk.Faults.Rule = static each => each.Path.Contains("-stray/", StringComparison.Ordinal) ? DiskFailure.Full : null;

    private Task UntilKeptInAsync(string place) =>
        Cluster.UntilAsync(() => Lines.Of(BehindHoleKept).Any(line => line.Contains(place, StringComparison.Ordinal)));

    private async Task ProduceAgainAndDeleteAsync(int broker)
    {
        SimulatedDisk disk = Cluster.Machines[broker - 1].Disk;
        await Cluster.AskAsync(1, Batches.Produce("t", 0, Batches.Of(0, [.. StrayValuesOf(broker)])), 9);
        disk.DeleteDirectory(
            $"/data/{disk.ListDirectories("/data").Single(static name => name.EndsWith("-stray", StringComparison.Ordinal))}"
        );
    }

    private async Task ReturnWithoutSpaceAsync()
    {
        await LeadWithoutBroker2Async();
        FillUp(Cluster.Machines[1].Disk);
        await Cluster.StartAsync(2);
        await PassAsync(TimeSpan.FromSeconds(30));
        Assert.Equal(["00", "01", .. Lost], ValuesOf(Cluster.Replica(2, "t")!.Log));
    }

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
