using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Simulation.Disk;
using Moldau.Simulation.Tests.Clients;
using Moldau.Simulation.Tests.Clusters;

namespace Moldau.Simulation.Tests.Demoting;

/// <summary>Tests volumes that stop for seconds, and volumes that are only saturated. All times are simulated.</summary>
public sealed class StallTests
{
    [Theory]
    [InlineData(1, null)]
    [InlineData(2, null)]
    [InlineData(3, SimulatedCluster.Removable)]
    public void Writes_stop_waiting_for_a_stalled_volume_within_a_second_and_it_returns_after_a_probation(ulong seed, string? directory) =>
        LoadedCluster.Run(seed, async loaded =>
        {
            (int controller, int stalled) = (loaded.Controller, loaded.Other);
            using Slowness stall = Slowness.OfStall(loaded.World, loaded.Host(stalled), 3, directory);

            Assert.InRange(await loaded.LongestWaitAsync(4), 450, 1000);
            Assert.All(loaded.Demotions, each => Assert.Equal(stalled, each.Broker));
            await loaded.UntilAsync(35, () => loaded.Written.All(static partition => partition.Isr.Length == 3));
            Assert.Equal(controller, loaded.Controller);
        });

    [Fact]
    public void A_volume_that_stalls_again_and_again_leaves_the_ISR_once() =>
        Run(async plain =>
        {
            int epoch = plain.Partition.PartitionEpoch;
            for (int i = 0; i < 5; i++)
            {
                using Slowness stall = Slowness.OfStall(plain.World, plain[2].Host, 2);
                Assert.Equal(ErrorCode.None, await plain.ProduceAsync(1, acks: -1, i));
                await plain.PassAsync(15);
            }

            Assert.Equal([1, 3], plain.Partition.Isr);
            Assert.Equal(epoch + 1, plain.Partition.PartitionEpoch);
        });

    [Fact]
    public void A_volume_on_probation_stands_in_for_another_that_stalls() =>
        Run(async plain =>
        {
            using Slowness first = Slowness.OfStall(plain.World, plain[2].Host, 2);
            await plain.PassAsync(10);
            Assert.Equal([1, 3], plain.Partition.Isr);
            using Slowness second = Slowness.OfStall(plain.World, plain[3].Host, 5);

            Assert.Equal(ErrorCode.None, await plain.ProduceAsync(1, acks: -1, 1));
            Assert.Equal([1, 2], plain.Partition.Isr);
        });

    [Fact]
    public void A_stalled_leader_names_its_successor_before_its_metadata_log_does() =>
        Run(async plain =>
        {
            using Slowness stall = Slowness.OfStall(plain.World, plain[1].Host, 5);

            Assert.Equal(ErrorCode.NotLeaderOrFollower, await plain.ProduceAsync(1, acks: -1, 1));
            Assert.Equal(ErrorCode.NotLeaderOrFollower, await plain.ProduceAsync(1, acks: 1, 2));
            MetadataResponse told = await plain.AskAsync(1, Requests.Metadata(PlainCluster.Name.Topic), Requests.MetadataVersion);
            Assert.Equal(2, told.Topics[0].Partitions[0].LeaderId);
            Assert.Equal(1, plain[1].Running!.Context.Metadata.Image.Topics.Find(PlainCluster.Name.Topic)!.Partition(0)!.Leader);
        });

    [Fact]
    public void Without_a_controller_writes_wait_for_the_stalled_follower() =>
        Run(async plain =>
        {
            plain[4].Host.Pause();
            using Slowness stall = Slowness.OfStall(plain.World, plain[2].Host, 3);
            Task<ErrorCode> write = plain.ProduceAsync(1, acks: -1, 1);
            await plain.PassAsync(2.9);

            Assert.False(write.IsCompleted);
            Assert.Equal(ErrorCode.None, await write);
        });

    [Theory]
    [InlineData(false, 3)]
    [InlineData(false, 2)]
    [InlineData(true, 2)]
    [InlineData(true, 3)]
    [InlineData(true, 4)]
    public void A_stall_of_most_or_all_volumes_changes_no_partition(bool hasOwnController, int volumes) =>
        PlainCluster.Run(
            (ulong)volumes,
            hasOwnController ? PlainCluster.WithOwnController : [.. Enumerable.Repeat(SimulatedCluster.Both, 3)],
            [],
            async plain =>
            {
                int epoch = plain.Partition.PartitionEpoch;
                for (int round = 0; round < 4; round++, await plain.PassAsync(15))
                {
                    for (int id = 1; id <= volumes; id++, await plain.PassAsync(0.03 * round))
                        _ = Slowness.OfStall(plain.World, plain[id].Host, 3);
                    Assert.Equal(ErrorCode.None, await plain.ProduceAsync(1, acks: -1, round));
                }

                Assert.True(epoch == plain.Partition.PartitionEpoch, string.Join(Environment.NewLine, plain.Warnings));
                Assert.DoesNotContain(plain.Warnings, static each => each.Contains("demoted", StringComparison.Ordinal));
            }
        );

    [Fact]
    public void Saturated_volumes_change_no_partition_and_lose_no_record() =>
        Run(async plain =>
        {
            int epoch = plain.Partition.PartitionEpoch;
            foreach (int id in (int[])[1, 2, 3])
                plain[id].Host.Disk.Volume = new SimulatedVolume { BytesPerSecond = 4e6 };

            for (int i = 1; i <= 100; i++)
                Assert.Equal(ErrorCode.None, await plain.ProduceAsync(1, acks: (short)(i < 100 ? 1 : -1), i, keyBytes: 300_000));

            Assert.Equal(epoch, plain.Partition.PartitionEpoch);
            Assert.Equal(101, (await plain.FetchAsync(1, 100)).HighWatermark);
        });

    private static void Run(Func<PlainCluster, Task> scenario) => PlainCluster.Run(1, PlainCluster.WithOwnController, [], scenario);
}
