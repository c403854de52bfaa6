using Moldau.Broker.Partitions;
using Moldau.Broker.Recovery;
using Moldau.Broker.Recovery.Sources;
using Moldau.Protocol;
using Moldau.Storage;

namespace Moldau.Broker.Tests.Repair;

/// <summary>Tests what a repair concludes from the answers of a scripted source.</summary>
public sealed class SourceAnswerTests
{
    [Fact]
    public void A_loss_is_not_certain_if_a_source_stops_answering_while_it_is_probed() =>
        DamagedCluster.Run(async cluster =>
        {
            await cluster.CreateAsync(1);
            AddCopy(cluster, static offset =>
                Task.FromResult(offset == 10 ? RepairRead.Absent("it is damaged too") : RepairRead.Unreachable("it is down"))
            );
            await ZeroSegmentAsync(cluster, 10);

            DamageStatus left = Assert.Single(await cluster.AcceptAsync(1, new AcceptedGap(0, 40, IsForced: false)));
            Assert.Equal((DamageState.Waiting, 10, 20, "a copy: it is down"), (left.State, left.Range.From, left.Range.To, left.Reason));
            Assert.DoesNotContain(cluster.Changes, static each => each.Status.State == DamageState.Lost);
        });

    [Fact]
    public void A_refusal_does_not_count_for_the_offset_to_which_the_log_was_trimmed_meanwhile() =>
        DamagedCluster.Run(async cluster =>
        {
            await cluster.CreateAsync(1);
            byte[] copy = cluster.Stored(1);
            int batchBytes = copy.Length / cluster.Written;
            bool isUp = false;
            AddCopy(cluster, async offset =>
            {
                if (!isUp)
                    return RepairRead.Unreachable("it is down");
                if (offset >= 15)
                    return RepairRead.Of(copy.AsMemory((int)offset * batchBytes));
                await cluster.OnNodeAsync(1, () => cluster.Log(1).DeleteRecords((Offset)15));
                return RepairRead.Absent("it is damaged too");
            });
            await ZeroSegmentAsync(cluster, 10);

            isUp = true;
            Assert.Empty(await cluster.AcceptAsync(1, new AcceptedGap(0, 40, IsForced: false)));

            Assert.Equal(DamagedCluster.Values(15, 40), await cluster.ConsumeAsync(from: 15));
        });

    [Theory]
    [InlineData(false, 10)]
    [InlineData(true, 0)]
    public void A_log_takes_the_later_start_of_another_replica_only_while_its_own_is_damaged(bool isFetchedAgain, long start) =>
        DamagedCluster.Run(async cluster =>
        {
            await cluster.CreateAsync(1);
            (PartitionLog log, byte[] copy) = (cluster.Log(1), cluster.Stored(1));
            AddCopy(cluster, async offset =>
            {
                // The last question of an attempt, which searches the end of what the copy lacks.
                if (isFetchedAgain && offset == 9)
                    await cluster.OnNodeAsync(1, FetchAgain);
                return RepairRead.Absent("its log starts at offset 10") with { LogStart = 10 };
            });

            await ZeroSegmentAsync(cluster, 0);

            Assert.Equal((start, 0), (log.LogStartOffset.Value, log.Damage.Count));
            Assert.Equal(DamagedCluster.Values((int)start, 40), await cluster.ConsumeAsync(start));

            // As a follower does that has diverged.
            void FetchAgain()
            {
                log.TruncateFullyAndStartAt(Offset.Zero);
                log.AppendAsFollower(copy);
                log.SetHighWatermark(log.LogEndOffset);
            }
        });

    private static void AddCopy(DamagedCluster cluster, Func<long, Task<RepairRead>> read) =>
        cluster.World.Node(1).Context.RepairSources.Add(new ScriptedCopy(read));

    // On node 1, which then has some time for the repair.
    private static async Task ZeroSegmentAsync(DamagedCluster cluster, long offset)
    {
        string path = cluster.PlaceOf(1, offset).Path;
        cluster.Disk(1).Zero(path, 0, cluster.Disk(1).Read(path).Length);
        cluster.Disk(1).Evict(path);
        await cluster.InspectAsync(1, offset);
        await cluster.PassAsync(10);
    }

    private sealed class ScriptedCopy(Func<long, Task<RepairRead>> read) : IRepairSource
    {
        public string Name => "a copy";

        public Task<RepairRead> ReadAsync(HostedPartition partition, long offset, int maxBytes, CancellationToken cancellation) =>
            read(offset);
    }
}
