using Moldau.Broker.Node.Parts;
using Moldau.Broker.Quorum.Formatting;
using Moldau.Metadata.Features;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Simulation;

namespace Moldau.Broker.Tests.Node;

/// <summary>Tests how the brokers of a cluster stay registered, and how they leave it.</summary>
public sealed class ClusterLifecycleTests
{
    [Fact]
    public void A_slow_request_of_a_client_does_not_delay_the_heartbeats_of_the_broker_that_forwards_it() =>
        ClusterWorld.Run(
            1,
            3,
            4,
            async cluster =>
            {
                foreach (int id in (int[])[4, 5, 6])
                    await cluster.FormatAsync(id, InitialQuorum.InitialControllers, 4, 5, 6);
                foreach (int id in (int[])[1, 2, 3])
                    await cluster.FormatAsync(id, InitialQuorum.Unspecified);
                await cluster.FormatAsync(7, InitialQuorum.NoInitialControllers);
                await cluster.StartAllAsync(1, 2, 3, 4, 5, 6, 7);
                await cluster.World.Driver.Scheduler.Delay(TimeSpan.FromSeconds(2));
                // The leader waits for the new voter, which it cannot reach.
                foreach (SimulatedHost controller in cluster.Machines.Skip(3).Take(3))
                    cluster.World.Network.Block(controller, cluster.Machines[6]);
                var request = new AddRaftVoterRequest
                {
                    ClusterId = null,
                    TimeoutMs = 60_000,
                    VoterId = 7,
                    VoterDirectoryId = cluster.Node(7).Part<StoragePart>().Identity.MetadataDirectoryId,
                    Listeners =
                    [
                        new()
                        {
                            Name = "CONTROLLER",
                            Host = "node7",
                            Port = 9093,
                        },
                    ],
                };
                Task<AddRaftVoterResponse> adding = (await cluster.ConnectAsync(1)).AskAsync(request, 0);
                for (int second = 0; second < 20; second++)
                {
                    await cluster.World.Driver.Scheduler.Delay(TimeSpan.FromSeconds(1));
                    if (second < 12 && adding.IsCompleted)
                        Assert.Fail($"answered after {second + 1} s: {(await adding).ErrorMessage}");
                    Assert.True(cluster.Node(2).Context.Metadata.Image.Cluster.IsActive(1), $"fenced after {second + 1} s");
                }

                Assert.Equal(ErrorCode.RequestTimedOut, (ErrorCode)(await adding).ErrorCode);
            },
            ("controller.quorum.voters", ""),
            ("controller.quorum.bootstrap.servers", "node4:9093,node5:9093"),
            ("controller.quorum.request.timeout.ms", "15000")
        );

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Running_nodes_register_again_when_an_upgrade_has_records_for_more(ulong seed) =>
        ClusterWorld.Run(seed, 3, 0, async cluster =>
        {
            for (int id = 1; id <= 3; id++)
                await cluster.FormatAsync(id, "3.6");
            await cluster.StartAllAsync(1, 2, 3);
            Assert.Equal(ErrorCode.None, await UpgradeAsync(cluster, "3.7"));
            await AssertSoonAsync(cluster, 1, static image =>
                image.Cluster.Brokers.Values.All(static broker => broker.Directories.Length == 1) && image.Cluster.Controllers.Count == 3
            );
            Assert.Equal(ErrorCode.None, await UpgradeAsync(cluster, "4.0"));
        });

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_stopped_broker_leads_no_partition_even_if_another_has_just_failed(ulong seed) => ClusterWorld.Run(seed, async cluster =>
        {
            int controller = cluster.Controller,
                stopped = controller % 3 + 1,
                killed = stopped % 3 + 1;
            var request = new CreateTopicsRequest
            {
                TimeoutMs = 30_000,
                Topics =
                [
                    new()
                    {
                        Name = "t",
                        NumPartitions = 6,
                        ReplicationFactor = 3,
                    },
                ],
            };
            Assert.Equal(
                ErrorCode.None,
                (ErrorCode)(await (await cluster.ConnectAsync(controller)).AskAsync(request, 7)).Topics[0].ErrorCode
            );
            cluster.Kill(killed);
            await cluster.StopAsync(stopped);
            TopicImage topic = cluster.Node(controller).Context.Metadata.Image.Topics.Find("t")!;
            for (int partition = 0; partition < 6; partition++)
            {
                Assert.NotEqual(stopped, topic.Partition(partition)!.Leader);
                Assert.DoesNotContain(stopped, topic.Partition(partition)!.Isr);
            }
        });

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Nodes_that_stop_together_do_not_wait_long_for_a_controller(ulong seed) => ClusterWorld.Run(seed, async cluster =>
        {
            TimeProvider time = cluster.World.Driver.Scheduler.Time;
            long start = time.GetTimestamp();
            Task[] stops = [.. Enumerable.Range(1, 3).Select(cluster.StopAsync)];
            foreach (Task stop in stops)
                await stop;
            // Containers are killed after 10 s.
            Assert.InRange(time.GetElapsedTime(start).TotalSeconds, 0, 9);
        });

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Topics_are_created_while_the_controller_stops(ulong seed) => ClusterWorld.Run(seed, async cluster =>
        {
            // What the nodes wait for counts here, not delayed packets.
            cluster.World.Weather.SpikePermille = 0;
            TimeProvider time = cluster.World.Driver.Scheduler.Time;
            int stopped = cluster.Controller;
            RawClient client = await cluster.ConnectAsync(stopped % 3 + 1);
            Task stop = cluster.StopAsync(stopped);
            List<double> took = [];
            for (int i = 0; !stop.IsCompleted; i++)
            {
                long start = time.GetTimestamp();
                var request = new CreateTopicsRequest
                {
                    TimeoutMs = 30_000,
                    Topics =
                    [
                        new()
                        {
                            Name = $"t{i}",
                            NumPartitions = 1,
                            ReplicationFactor = 2,
                        },
                    ],
                };
                Assert.Contains(
                    (ErrorCode)(await client.AskAsync(request, 7)).Topics[0].ErrorCode,
                    (ErrorCode[])[ErrorCode.None, ErrorCode.TopicAlreadyExists]
                );
                took.Add(time.GetElapsedTime(start).TotalSeconds);
            }

            // An election with a split vote is repeated after a second.
            Assert.InRange(took.Max(), 0, 2.5);
        });

    private static async Task<ErrorCode> UpgradeAsync(ClusterWorld cluster, string release)
    {
        Assert.True(MetadataVersion.TryParse(release, out MetadataVersion version));
        var request = new UpdateFeaturesRequest
        {
            FeatureUpdates =
            [
                new()
                {
                    Feature = MetadataVersion.FeatureName,
                    MaxVersionLevel = version.Level,
                    UpgradeType = 1,
                },
            ],
        };
        return (ErrorCode)(await (await cluster.ConnectAsync(1)).AskAsync(request, 1)).ErrorCode;
    }

    private static async Task AssertSoonAsync(ClusterWorld cluster, int node, Func<MetadataImage, bool> condition)
    {
        for (int second = 0; second < 10 && !condition(cluster.Node(node).Context.Metadata.Image); second++)
            await cluster.World.Driver.Scheduler.Delay(TimeSpan.FromSeconds(1));
        Assert.True(condition(cluster.Node(node).Context.Metadata.Image));
    }
}
