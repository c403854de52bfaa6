using Moldau.Broker.Node.Parts;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime.Files;
using Moldau.Simulation.Disk;
using Moldau.Storage;
using Moldau.Storage.Checkpoints;

namespace Moldau.Broker.Tests.Node;

/// <summary>
/// An operator moves the folders of partitions to another disk while a node is stopped, and takes the old directory out of its
/// configuration.
/// </summary>
public sealed class MovedFolderTests
{
    private const int Partitions = 4;

    [Fact]
    public void A_moved_log_leads_again_although_another_replica_is_eligible_only_by_an_unclean_election() =>
        ClusterWorld.Run(
            1,
            async cluster =>
            {
                await CreateAsync(cluster);
                await cluster.StopAsync(2);
                RawClient client = await cluster.ConnectAsync(1);
                for (int number = 0; number < Partitions; number++)
                    Assert.Equal(ErrorCode.None, await ProduceAsync(cluster, client, number));

                await cluster.StopAsync(1);
                Move(cluster.Machines[0].Disk, "/second", "/data");
                await cluster.StartWithAsync(1, ("log.dirs", "/data"));
                Assert.True(
                    await cluster
                        .Node(1)
                        .Context.Metadata.HoldsWithinAsync(
                            static image => image.Topics.Find("t")!.Partitions.Values.All(static partition => partition.Leader == 1),
                            TimeSpan.FromSeconds(10),
                            cluster.World.Driver.Scheduler
                        )
                );
                foreach (
                    (int number, PartitionRegistration partition) in cluster.Node(1).Context.Metadata.Image.Topics.Find("t")!.Partitions
                )
                {
                    Assert.Equal(LeaderRecoveryState.Recovered, partition.RecoveryState);
                    Assert.Equal(1, cluster.Node(1).Part<StoragePart>().Store.Find(new TopicPartition("t", number))!.LogEndOffset.Value);
                }
            },
            ("log.dirs", "/data,/second")
        );

    private static async Task CreateAsync(ClusterWorld cluster)
    {
        var topic = new CreateTopicsRequest.CreatableTopic
        {
            Name = "t",
            NumPartitions = -1,
            ReplicationFactor = -1,
        };
        for (int number = 0; number < Partitions; number++)
            topic.Assignments.Add(new() { PartitionIndex = number, BrokerIds = [1, 2] });
        RawClient client = await cluster.ConnectAsync(1);
        var response = await client.AskAsync(new CreateTopicsRequest { TimeoutMs = 30_000, Topics = [topic] }, 7);
        Assert.Equal(0, response.Topics[0].ErrorCode);
        await cluster.World.Driver.Scheduler.Delay(TimeSpan.FromSeconds(5));
    }

    private static async Task<ErrorCode> ProduceAsync(ClusterWorld cluster, RawClient client, int partition)
    {
        long now = cluster.World.Driver.Scheduler.Time.GetUtcNow().ToUnixTimeMilliseconds();
        ProduceResponse response = await client.AskAsync(Batches.Produce("t", partition, Batches.Of(now, "kept")), 9);
        return (ErrorCode)response.Responses[0].PartitionResponses[0].ErrorCode;
    }

    private static void Move(SimulatedDisk disk, string from, string to)
    {
        string[] folders = [.. disk.ListDirectories(from).Where(static name => name.StartsWith("t-", StringComparison.Ordinal))];
        Assert.NotEmpty(folders);
        foreach (string folder in folders)
        {
            disk.CreateDirectory($"{to}/{folder}");
            foreach (string name in disk.ListFiles($"{from}/{folder}"))
            {
                using IFile source = disk.Open($"{from}/{folder}/{name}", FileOpen.Read);
                using IFile target = disk.Open($"{to}/{folder}/{name}", FileOpen.OpenOrCreate);
                target.Write(0, AtomicFile.ReadAll(source, name, 100_000_000));
            }

            disk.DeleteDirectory($"{from}/{folder}");
        }
    }
}
