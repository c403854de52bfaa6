using System.Text;
using Moldau.Broker.Tests.Node;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime.Files;
using Moldau.Simulation.Disk;

namespace Moldau.Broker.Tests.Directories;

/// <summary>Tests logs whose <c>partition.metadata</c> does not tell to which topic they belong.</summary>
public sealed class TopicIdentityTests
{
    private const string File = "/data/t-0/partition.metadata",
        Absent = "absent";

    public static TheoryData<string> Unreadable => [Absent, "", "version: 0\ntopic_", "\0\0\0\0", "version: 0\ntopic_id: ?"];

    [Theory]
    [MemberData(nameof(Unreadable))]
    public void Records_of_a_deleted_topic_do_not_return_in_a_new_one_of_the_same_name(string content) =>
        ClusterWorld.Run(1, async cluster =>
        {
            await CreateAsync(cluster);
            await ProduceAsync(cluster, "old");
            await cluster.StopAsync(3);
            Replace(cluster.Machines[2].Disk, content);
            DeleteTopicsResponse deleted = await (await cluster.ConnectAsync(1)).AskAsync(
                new DeleteTopicsRequest { TimeoutMs = 30_000, Topics = [new() { Name = "t" }] },
                6
            );
            Assert.Equal(0, deleted.Responses[0].ErrorCode);
            await CreateAsync(cluster);
            await ProduceAsync(cluster, "new");
            await cluster.StartAsync(3);
            await cluster.Node(1).Context.Metadata.WaitUntilAsync(static image => PartitionOf(image).Isr.Contains(3));
            Assert.Equal(["new"], await ReadWhenLeadingAsync(cluster));
            Assert.Single(cluster.Machines[2].Disk.ListDirectories("/data"), static name =>
                name.StartsWith("t-0.", StringComparison.Ordinal) && name.EndsWith("-stray", StringComparison.Ordinal)
            );
        });

    /// <summary>The cluster counts on the only replica: neither an empty log nor records of unknown origin may take its place.</summary>
    [Theory]
    [MemberData(nameof(Unreadable))]
    public void The_only_log_of_a_partition_stays_as_it_is_until_its_topic_is_known(string content) =>
        NodeWorld.Run(async world =>
        {
            Uuid topic = await world.CreateTopicAsync("t");
            RawClient client = await world.ConnectAsync();
            Assert.Equal(ErrorCode.None, await ProduceAsync(world, client, "a"));
            await world.StopNodeAsync();
            Replace(world.Machine.Disk, content);
            await world.StartNodeAsync();
            client = await world.ConnectAsync();
            Assert.Equal(ErrorCode.KafkaStorageError, await ProduceAsync(world, client, "b"));
            await world.StopNodeAsync();
            Replace(world.Machine.Disk, $"version: 0\ntopic_id: {topic}");
            await world.StartNodeAsync();
            client = await world.ConnectAsync();
            Assert.Equal(ErrorCode.None, await ProduceAsync(world, client, "c"));
            Assert.Equal(
                ["a", "c"],
                Batches.Values((await client.AskAsync(Batches.Fetch("t", 0, 0), 11)).Responses[0].Partitions[0].Records)
            );
        });

    [Fact]
    public void The_default_retention_of_the_node_does_not_apply_to_a_log_of_an_unknown_topic() =>
        NodeWorld.Run(async world =>
        {
            Uuid topic = await world.CreateTopicAsync("t", 1, ("retention.ms", "-1"));
            Assert.Equal(ErrorCode.None, await ProduceAsync(world, await world.ConnectAsync(), "a"));
            await world.StopNodeAsync();
            Replace(world.Machine.Disk, Absent);
            await world.StartNodeAsync(("log.retention.ms", "1000"), ("log.retention.check.interval.ms", "1000"));
            await world.Scheduler.Delay(TimeSpan.FromMinutes(2));
            await world.StopNodeAsync();
            Replace(world.Machine.Disk, $"version: 0\ntopic_id: {topic}");
            await world.StartNodeAsync();
            RawClient client = await world.ConnectAsync();
            Assert.Equal(ErrorCode.None, await ProduceAsync(world, client, "b"));
            FetchResponse.PartitionData fetched = (await client.AskAsync(Batches.Fetch("t", 0, 0), 11)).Responses[0].Partitions[0];
            Assert.Equal(ErrorCode.None, (ErrorCode)fetched.ErrorCode);
            Assert.Equal(["a", "b"], Batches.Values(fetched.Records));
        });

    /// <summary>Whichever topic the records belong to, it is deleted now.</summary>
    [Fact]
    public void A_log_of_an_unknown_topic_does_not_block_a_new_topic_of_the_same_name() =>
        NodeWorld.Run(async world =>
        {
            await world.CreateTopicAsync("t");
            RawClient client = await world.ConnectAsync();
            Assert.Equal(ErrorCode.None, await ProduceAsync(world, client, "a"));
            await world.StopNodeAsync();
            Replace(world.Machine.Disk, Absent);
            await world.StartNodeAsync();
            client = await world.ConnectAsync();
            Assert.Equal(ErrorCode.KafkaStorageError, await ProduceAsync(world, client, "b"));
            var delete = new DeleteTopicsRequest { TimeoutMs = 10_000, Topics = [new() { Name = "t" }] };
            Assert.Equal(0, (await client.AskAsync(delete, 6)).Responses[0].ErrorCode);
            await world.CreateTopicAsync("t");
            Assert.Equal(ErrorCode.None, await ProduceAsync(world, client, "c"));
            Assert.Equal(["c"], Batches.Values((await client.AskAsync(Batches.Fetch("t", 0, 0), 11)).Responses[0].Partitions[0].Records));
            Assert.Single(world.Machine.Disk.ListDirectories("/data"), static name => name.EndsWith("-stray", StringComparison.Ordinal));
        });

    /// <summary>The second replica is in sync, so that it leads while the first fetches everything again.</summary>
    [Fact]
    public void A_replica_in_sync_that_lost_its_topic_id_is_copied_again() => ClusterWorld.Run(2, async cluster =>
        {
            await CreateAsync(cluster);
            await ProduceAsync(cluster, "a", "b");
            foreach (int id in (int[])[1, 2, 3])
                cluster.Kill(id);
            Replace(cluster.Machines[2].Disk, "");
            await cluster.StartAllAsync(1, 2, 3);
            await cluster.Node(1).Context.Metadata.WaitUntilAsync(static image => PartitionOf(image).Isr.Length == 3);
            Assert.Equal(["a", "b"], await ReadWhenLeadingAsync(cluster));
        });

    private static readonly PartitionRegistration Missing = new()
    {
        Replicas = [],
        Directories = [],
        Isr = [],
        Leader = -1,
        LeaderEpoch = -1,
        PartitionEpoch = -1,
    };

    private static PartitionRegistration PartitionOf(MetadataImage image) => image.Topics.Find("t")?.Partition(0) ?? Missing;

    private static void Replace(SimulatedDisk disk, string content)
    {
        disk.DeleteFile(File);
        // The file would be restored from its mark.
        foreach (
            string mark in disk.ListFiles("/data/t-0").Where(static name => name.StartsWith("moldau.manifest.", StringComparison.Ordinal))
        )
            disk.DeleteFile($"/data/t-0/{mark}");
        if (content == Absent)
            return;
        using IFile file = disk.Open(File, FileOpen.CreateEmpty);
        file.Write(0, Encoding.ASCII.GetBytes(content));
    }

    // Node 3 is the preferred leader.
    private static async Task CreateAsync(ClusterWorld cluster)
    {
        var create = new CreateTopicsRequest
        {
            TimeoutMs = 30_000,
            Topics =
            [
                new()
                {
                    Name = "t",
                    NumPartitions = -1,
                    ReplicationFactor = -1,
                    Assignments = [new() { PartitionIndex = 0, BrokerIds = [3, 1, 2] }],
                },
            ],
        };
        CreateTopicsResponse.CreatableTopicResult topic = (await (await cluster.ConnectAsync(1)).AskAsync(create, 7)).Topics[0];
        Assert.Equal(ErrorCode.None, (ErrorCode)topic.ErrorCode);
        await cluster.Node(1).Context.Metadata.WaitUntilAsync(image => image.Topics.Find(topic.TopicId) is not null);
    }

    private static async Task ProduceAsync(ClusterWorld cluster, params string[] values)
    {
        int leader = PartitionOf(cluster.Node(1).Context.Metadata.Image).Leader;
        await cluster.Node(leader).Context.Metadata.WaitUntilAsync(image => PartitionOf(image).Leader == leader);
        ProduceRequest request = Batches.Produce(
            "t",
            0,
            Batches.Of(cluster.World.Driver.Scheduler.Time.GetUtcNow().ToUnixTimeMilliseconds(), values)
        );
        request.TimeoutMs = 60_000;
        ProduceResponse response = await (await cluster.ConnectAsync(leader)).AskAsync(request, 9);
        Assert.Equal(ErrorCode.None, (ErrorCode)response.Responses[0].PartitionResponses[0].ErrorCode);
    }

    private static async Task<List<string>> ReadWhenLeadingAsync(ClusterWorld cluster)
    {
        var elect = new ElectLeadersRequest
        {
            ElectionType = 0,
            TimeoutMs = 30_000,
            TopicPartitions = [new() { Topic = "t", Partitions = [0] }],
        };
        await (await cluster.ConnectAsync(1)).AskAsync(elect, 2);
        await cluster.Node(3).Context.Metadata.WaitUntilAsync(static image => PartitionOf(image).Leader == 3);
        FetchResponse fetched = await (await cluster.ConnectAsync(3)).AskAsync(Batches.Fetch("t", 0, 0, maxWaitMs: 5_000), 11);
        Assert.Equal(ErrorCode.None, (ErrorCode)fetched.Responses[0].Partitions[0].ErrorCode);
        return Batches.Values(fetched.Responses[0].Partitions[0].Records);
    }

    private static async Task<ErrorCode> ProduceAsync(NodeWorld world, RawClient client, string value)
    {
        ProduceResponse response = await client.AskAsync(Batches.Produce("t", 0, Batches.Of(world.Now(), value)), 9);
        return (ErrorCode)response.Responses[0].PartitionResponses[0].ErrorCode;
    }
}
