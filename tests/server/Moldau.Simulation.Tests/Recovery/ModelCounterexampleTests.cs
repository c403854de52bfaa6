using Moldau.Protocol;
using Moldau.Simulation.Disk;
using Moldau.Simulation.Network;
using Moldau.Simulation.Tests.Clusters;
using Moldau.Simulation.Tests.Demoting;
using Moldau.Simulation.Tests.Nodes;

namespace Moldau.Simulation.Tests.Recovery;

/// <summary>Replays counterexamples of the models in <c>specs/</c> on whole nodes.</summary>
public sealed class ModelCounterexampleTests
{
    private const string Segment = SimulatedCluster.Data + "/plain-0/00000000000000000000.log";

    private static readonly string[] Settings =
    [
        $"{SimulatedNode.Demotion}=false",
        "moldau.journal.bytes=0",
        "broker.session.timeout.ms=15000",
        "log.initial.task.delay.ms=3600000",
    ];

    // BUG_ONLY_COMMITTED. The leader's flush ends between the follower's comparison and the moment at which it learns of the restart.
    [Fact]
    public void A_follower_regains_a_lost_record_that_its_leader_commits_by_the_fetch_before_the_crash() =>
        PlainCluster.Run(1, PlainCluster.WithOwnController, Settings, static async plain =>
        {
            await plain[3].StopForGoodAsync();
            await plain.PassAsync(1);
            long before = plain[2].Host.Disk.FileLength(Segment);
            Task<ErrorCode> write;
            using (Slowness.OfDisk(plain.World, plain[1].Host, flushMs: 4000))
            {
                plain.World.Network.Block(plain[4].Host, plain[1].Host);
                write = plain.ProduceAsync(1, acks: -1, 1);
                await plain.PassAsync(0.1);
            }

            Assert.True(plain[2].Host.Disk.FileLength(Segment) > before);
            plain[2].Host.Kill();
            plain[2].Host.Disk.Damage.Shorten(Segment, before);
            plain[2].Reports.Logged = (name, _) =>
            {
                if (name == "TailsCompared")
                    plain.World.Network.Block(plain[1].Host, plain[2].Host);
            };
            await plain.UntilAsync(3.5, () => plain.Partition.Elr.Contains(2));
            Assert.False(write.IsCompleted);
            Assert.Equal(ErrorCode.None, await write);

            plain[1].IsSupervised = false;
            plain[1].Host.Kill();
            plain[3].IsSupervised = true;
            _ = plain[3].SuperviseAsync();
            await plain.UntilAsync(60, () => plain.Partition is { Leader: 2, Isr.Length: 2 });
            await plain.PassAsync(1);
            Assert.Equal(["0", "1"], await plain.ReadAsync());
        });

    // BUG_NO_LATE_COMPARISON. The controller gets the leader's AlterPartition between the follower's comparison and its registration.
    [Fact]
    public void A_follower_regains_a_lost_record_if_it_joins_the_ISR_by_the_fetch_before_the_crash() =>
        PlainCluster.Run(1, PlainCluster.WithOwnController, Settings, static async plain =>
        {
            SimulatedNetwork network = plain.World.Network;
            long before = plain[2].Host.Disk.FileLength(Segment);
            await LeaveOnlyLeaderInSyncAsync(plain);
            network.Block(plain[1].Host, plain[4].Host);
            network.Unblock(plain[2].Host, plain[1].Host);
            await plain.UntilAsync(3, () => plain[2].Host.Disk.FileLength(Segment) > before);
            await plain.PassAsync(0.2);
            plain[2].Host.Kill();
            plain[2].Host.Disk.Damage.Shorten(Segment, before);

            bool isRegistering = false;
            plain[2].Host.Disk.Faults.Rule = each =>
            {
                isRegistering |=
                    each.Kind == DiskOperationKind.Write && each.Path.Contains("moldau.broker-epoch", StringComparison.Ordinal);
                if (isRegistering && !plain.Partition.Isr.Contains(2))
                    network.Block(plain[2].Host, plain[4].Host);
                return null;
            };
            await plain.UntilAsync(5, () => isRegistering);
            network.Unblock(plain[1].Host, plain[4].Host);
            await plain.UntilAsync(1, () => plain.Partition.Isr.Contains(2));
            plain[2].Host.Disk.Faults.Clear();
            plain[1].IsSupervised = false;
            plain[1].Host.Kill();
            network.Heal();

            await plain.UntilAsync(60, () => plain.Partition is { Leader: 2, Isr.Length: 2 });
            await plain.PassAsync(1);
            Assert.Equal(["0", "1"], await plain.ReadAsync());
        });

    // BUG_STALE_FOLLOWER_FIRST. Broker 1 is eligible and has a record of its own epoch. It still follows broker 2, which is deposed.
    [Fact]
    public void A_lost_record_is_regained_from_a_deposed_leader_although_its_follower_offers_another() =>
        PlainCluster.Run(1, PlainCluster.WithOwnController, Settings, static async plain =>
        {
            SimulatedNetwork network = plain.World.Network;
            long before = plain[3].Host.Disk.FileLength(Segment);
            network.Block(plain[1].Host, plain[2].Host);
            network.Block(plain[1].Host, plain[3].Host);
            Assert.Equal(ErrorCode.None, await plain.ProduceAsync(1, acks: 1, 9));
            await plain.ElectAsync(2, 3, 1);
            await plain.PassAsync(0.2);
            Task<ErrorCode> write = plain.ProduceAsync(2, acks: -1, 1);
            await plain.UntilAsync(3, () => plain[3].Host.Disk.FileLength(Segment) > before);

            // Brokers 2 and 1 are fenced in this order, and hear of that neither from the controller nor from broker 3.
            foreach (SimulatedNode node in (SimulatedNode[])[plain[2], plain[1]])
            {
                network.Block(node.Host, plain[3].Host, SimulatedNode.Port);
                network.Reject(node.Host, plain[4].Host);
                await plain.PassAsync(2);
            }

            await plain.UntilAsync(5, () => plain.Partition is { Isr: [3], Elr: [1] });
            bool isCompared = false;
            plain[3].Reports.Logged = (name, _) => isCompared |= name == "TailsCompared";
            plain[3].Host.Kill();
            plain[3].Host.Disk.Damage.Shorten(Segment, before);
            network.Unblock(plain[1].Host, plain[3].Host);
            await plain.UntilAsync(5, () => isCompared);
            Assert.False(write.IsCompleted);
            network.Unblock(plain[1].Host, plain[2].Host);
            Assert.Equal(ErrorCode.None, await write);

            network.Heal();
            await plain.UntilAsync(60, () => plain.Partition is { Leader: 3, Isr.Length: 3 });
            Assert.Equal(["0", "1"], await plain.ReadAsync());
        });

    // Broker 2 lacks the record 1. Both followers run, and cannot reach the leader.
    private static async Task LeaveOnlyLeaderInSyncAsync(PlainCluster plain)
    {
        await plain[2].StopForGoodAsync();
        Assert.Equal(ErrorCode.None, await plain.ProduceAsync(1, acks: -1, 1));
        await plain[3].StopForGoodAsync();
        await plain.PassAsync(3);
        foreach (SimulatedNode follower in (SimulatedNode[])[plain[2], plain[3]])
        {
            plain.World.Network.Block(follower.Host, plain[1].Host);
            follower.IsSupervised = true;
            _ = follower.SuperviseAsync();
            await follower.ServingAsync();
        }

        await plain.PassAsync(1);
    }
}
