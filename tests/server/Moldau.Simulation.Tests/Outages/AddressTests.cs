using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Simulation.Tests.Clients;
using Moldau.Simulation.Tests.Clusters;
using Moldau.Simulation.Tests.Nodes;

namespace Moldau.Simulation.Tests.Outages;

/// <summary>Tests clusters whose host names lead to the wrong nodes, or to none.</summary>
public sealed class AddressTests
{
    [Theory]
    [InlineData(1, 2, false)]
    [InlineData(2, 3, false)]
    [InlineData(3, 2, true)]
    [InlineData(4, 3, true)]
    public void Nodes_that_return_with_each_others_addresses_serve_within_60_seconds_after_DNS_has_followed(
        ulong seed,
        int count,
        bool areKilled
    ) => PlainCluster.Run(seed, async plain =>
        {
            SimulatedNode[] moved = [.. plain.Cluster.Nodes.Take(count)];
            foreach ((int index, SimulatedNode node) in moved.Index())
            {
                plain.World.Network.StaleNames[node.Host.Name] = moved[(index + 1) % count].Host;
                if (areKilled)
                    node.Host.Kill();
                else
                    node.Stop();
            }

            await plain.UntilAsync(30, () => moved.All(static node => node.Boots == 2));
            await plain.PassAsync(8);
            plain.World.Network.StaleNames.Clear();

            await plain.UntilAsync(60, () => plain.Cluster.FindTrouble() is null && moved.All(static node => node.IsServing));
            Assert.Equal(ErrorCode.None, await plain.ProduceAsync(plain.Partition.Leader, acks: -1, 1));
            Assert.All(moved, static node => Assert.Equal(2, node.Boots));
        });

    [Theory]
    [InlineData(0)]
    [InlineData(10)]
    public void Each_coordinator_returns_its_first_stable_offsets_while_DNS_is_down(int timeoutSeconds) =>
        PlainCluster.Run(5, async plain =>
        {
            await plain.AskAsync(1, new FindCoordinatorRequest { Key = "a" }, GroupRequests.FindCoordinatorVersion);
            await plain.PassAsync(3);
            plain.World.Network.DnsFailsAfter = TimeSpan.FromSeconds(timeoutSeconds);

            HashSet<int> asked = [];
            foreach (string group in (string[])["a", "b", "c"])
            {
                int coordinator = (
                    await plain.AskAsync(1, new FindCoordinatorRequest { Key = group }, GroupRequests.FindCoordinatorVersion)
                ).NodeId;
                var request = new OffsetFetchRequest
                {
                    GroupId = group,
                    Topics = null,
                    RequireStable = true,
                };
                Assert.Equal(ErrorCode.None, (ErrorCode)(await plain.AskAsync(coordinator, request, 7)).ErrorCode);
                asked.Add(coordinator);
            }

            Assert.Equal(3, asked.Count);
        });
}
