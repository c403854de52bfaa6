using Moldau.Metadata.Configuration;
using Moldau.Protocol;
using Moldau.Simulation.Tests.Demoting;

namespace Moldau.Simulation.Tests.Clusters;

/// <summary>Tests consumers that read from the follower in their rack (KIP-392), when that follower gets no more records.</summary>
public sealed class RackConsumerTests
{
    private const string Rack = "rack2";

    private static readonly string[] Settings =
    [
        $"replica.selector.class={ReplicationKeys.RackAwareReplicaSelector}",
        "replica.lag.time.max.ms=4000",
    ];

    [Theory]
    [InlineData("full disk")]
    [InlineData("stall")]
    [InlineData("broken link")]
    public void They_are_sent_to_the_leader_until_the_follower_is_back_in_the_ISR(string fault) =>
        PlainCluster.Run(1, PlainCluster.WithOwnController, Settings, async plain =>
        {
            Assert.Equal(2, (await plain.FetchAsync(1, 1, Rack)).PreferredReadReplica);
            Assert.Equal(-1, (await plain.FetchAsync(2, 1, Rack)).PreferredReadReplica);
            if (fault == "full disk")
                plain.FillDisk(2);
            else if (fault == "stall")
                _ = Slowness.OfStall(plain.World, plain[2].Host, 5);
            else
                plain.World.Network.Block(plain[1].Host, plain[2].Host);

            Assert.Equal(ErrorCode.None, await plain.ProduceAsync(1, acks: -1, 1, keyBytes: 500_000));

            Assert.Equal(1, (await plain.FetchAsync(2, 1, Rack)).PreferredReadReplica);
            Assert.NotEqual(0, (await plain.FetchAsync(1, 1, Rack)).Records.Length);

            await plain.PassAsync(3);
            plain.World.Network.Heal();
            plain[2].Host.Disk.CapacityBytes = 1L << 30;
            await plain.UntilAsync(60, () => plain.Cluster.FindTrouble() is null);
            await plain.PassAsync(1);
            Assert.Equal(2, (await plain.FetchAsync(1, 1, Rack)).PreferredReadReplica);
            Assert.NotEqual(0, (await plain.FetchAsync(2, 1, Rack)).Records.Length);
        });
}
