using Moldau.Broker.Recovery;
using Moldau.Broker.Tests.Node;
using Moldau.Protocol.Batches;
using Moldau.Runtime.Files;

namespace Moldau.Broker.Tests.Repair;

/// <summary>Runs what the doctor and the manual advise for a range of a replica that has no intact copy, and then writes and reads.</summary>
public sealed class LostRangeRemedyTests
{
    [Theory]
    [InlineData("flipped", 15)]
    [InlineData("flipped", 41)]
    [InlineData("short", 15)]
    [InlineData("missing", 15)]
    [InlineData("partly repaired", 15)]
    public void An_intact_file_that_is_put_back_while_the_node_is_stopped_ends_the_loss(string damage, int offset) =>
        DamagedCluster.Run(async cluster =>
        {
            await cluster.CreateAsync(1);
            await cluster.WriteAsync(3);
            (string path, int position) = cluster.PlaceOf(1, offset);
            byte[] intact = cluster.Disk(1).Read(path);
            await cluster.RestartAsync(1, Damage);
            await cluster.InspectAsync(1, offset);
            await cluster.World.UntilAsync(() => cluster.Open(1) is [{ State: DamageState.Lost }]);

            await cluster.RestartAsync(1, () =>
            {
                using IFile file = cluster.World.Machines[0].Disk.Open(path, FileOpen.CreateEmpty);
                file.Write(0, intact);
            });
            await cluster.PassAsync(5);

            Assert.Empty(cluster.Open(1));
            await cluster.WriteAsync(2);
            await cluster.ScrubAsync(1);
            Assert.Equal(DamagedCluster.Values(0, 45), await cluster.ConsumeAsync());
            Assert.Empty(cluster.Open(1));

            void Damage()
            {
                if (damage == "missing")
                    cluster.Disk(1).Lose(path);
                else if (damage == "short")
                    cluster.Disk(1).Shorten(path, position);
                else
                    cluster.Flip(1, offset);
                // This batch is salvaged, for which the segment is written again.
                if (damage == "partly repaired")
                    cluster.Flip(1, offset - 1, RecordBatchLayout.Magic);
            }
        });

    [Fact]
    public void A_follower_waits_at_a_record_that_only_the_leader_had_until_the_gap_is_accepted() =>
        DamagedCluster.Run(async cluster =>
        {
            await cluster.CreateAsync(1, 2);
            await cluster.World.StopAsync(2);
            await cluster.WriteAsync(2);
            cluster.Flip(1, 40);
            await cluster.InspectAsync(1, 40);
            await cluster.World.StartAsync(2);
            await cluster.World.UntilAsync(() => cluster.Open(1) is [{ State: DamageState.Lost }]);
            Assert.Equal(40, cluster.Log(2).LogEndOffset.Value);

            Assert.Empty(await cluster.AcceptAsync(1, new AcceptedGap(40, 41, IsForced: false)));

            await cluster.World.UntilAsync(() => cluster.Registration.Isr.Length == 2);
            await cluster.WriteAsync(1);
            Assert.Equal(DamagedCluster.Values(0, 43).Where(static value => value != "040"), await cluster.ConsumeAsync());
        });

    [Fact]
    public void Force_takes_no_doubtful_batch_of_the_segment_until_it_includes_its_offset() =>
        DamagedCluster.Run(async cluster =>
        {
            await cluster.CreateAsync(1, 2);
            await cluster.World.StopAsync(2);
            int[] lost = [11, 15, 17];
            Array.ForEach(lost, offset => cluster.Flip(1, offset));
            await cluster.InspectAsync(1, 11);
            AcceptedGap first = new(11, 12, IsForced: true);

            DamageStatus open = Assert.Single(await cluster.AcceptAsync(1, first));
            Assert.Equal((11, 18), (open.Range.From, open.Range.To));
            Assert.StartsWith("offset 12 of the same segment waits too", open.Reason, StringComparison.Ordinal);

            // The command repeats its gaps while the damage shrinks.
            await cluster.AcceptAsync(1, new AcceptedGap(12, 18, IsForced: true));
            Assert.Empty(await cluster.AcceptAsync(1, first));
            await cluster.WriteAsync(1);
            Assert.Equal(DamagedCluster.Values(0, 41).Where((_, offset) => !lost.Contains(offset)), await cluster.ConsumeAsync());
        });

    [Fact]
    public void A_forced_gap_lets_consumers_go_on_while_the_replica_with_the_copy_is_down_and_that_one_rejoins() =>
        DamagedCluster.Run(async cluster =>
        {
            await cluster.CreateAsync(1, 2);
            await cluster.World.StopAsync(2);
            cluster.Flip(1, 15);
            await cluster.InspectAsync(1, 15);

            Assert.Empty(await cluster.AcceptAsync(1, new AcceptedGap(15, 16, IsForced: true)));

            await cluster.WriteAsync(1);
            await cluster.World.StartAsync(2);
            await cluster.World.UntilAsync(() => cluster.Registration.Isr.Length == 2);
            await cluster.WriteAsync(1);
            Assert.Equal(DamagedCluster.Values(0, 42).Where(static value => value != "015"), await cluster.ConsumeAsync());
        });
}
