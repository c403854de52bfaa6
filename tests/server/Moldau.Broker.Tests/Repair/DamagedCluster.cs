using Moldau.Broker.Node.Parts;
using Moldau.Broker.Recovery;
using Moldau.Broker.Tests.Node;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Messages;
using Moldau.Simulation.Disk;
using Moldau.Storage;
using Moldau.Storage.Scrubbing;

namespace Moldau.Broker.Tests.Repair;

/// <summary>Represents three nodes with a topic <c>t</c>, whose files a test damages. The value of each record is its offset.</summary>
internal sealed class DamagedCluster(ClusterWorld cluster)
{
    public const int RecordsPerSegment = 10;

    private static readonly TopicPartition Topic = new("t", 0);

    public ClusterWorld World => cluster;

    /// <summary>Gets the changes that the nodes have announced since their starts.</summary>
    public List<(int Node, DamageStatus Status)> Changes { get; } = [];

    public int Written { get; set; }

    public PartitionRegistration Registration => cluster.Node(1).Context.Metadata.Image.Topics.Find("t")!.Partition(0)!;

    public long NowMs => cluster.World.Driver.Scheduler.Time.GetUtcNow().ToUnixTimeMilliseconds();

    public static void Run(Func<DamagedCluster, Task> scenario, params (string Key, string Value)[] settings) =>
        ClusterWorld.Run(
            1,
            world =>
            {
                world.Calm();
                var damaged = new DamagedCluster(world);
                Array.ForEach([1, 2, 3], damaged.Watch);
                return scenario(damaged);
            },
            settings
        );

    public static IEnumerable<string> Values(int from, int to) => Enumerable.Range(from, to - from).Select(static offset => $"{offset:D3}");

    public PartitionLog Log(int node) => cluster.Replica(node, "t")!.Log;

    public DiskDamage Disk(int node) => cluster.Machines[node - 1].Disk.Damage;

    public IReadOnlyList<DamageStatus> Open(int node) => cluster.Node(node).Context.Damage.Open;

    public Task PassAsync(int seconds) => cluster.World.Driver.Scheduler.Delay(TimeSpan.FromSeconds(seconds));

    /// <summary>Creates the topic with 40 records in four closed segments.</summary>
    public async Task CreateAsync(params int[] replicas)
    {
        await cluster.CreateTopicAsync("t", [replicas]);
        for (int i = 0; i < 4; i++)
        {
            await WriteAsync(RecordsPerSegment);
            await RollAsync(replicas);
        }
    }

    public async Task WriteAsync(int count)
    {
        for (int i = 0; i < count; i++)
            await WriteAsync(Batches.Of(NowMs, $"{Written:D3}"));
    }

    public async Task WriteAsync(byte[] batch, short acks = -1)
    {
        ProduceResponse response = await cluster.AskAsync(Registration.Leader, Batches.Produce("t", 0, batch, acks), 9);
        ProduceResponse.PartitionProduceResponse answer = response.Responses[0].PartitionResponses[0];
        Assert.Equal((ErrorCode.None, Written++), ((ErrorCode)answer.ErrorCode, (int)answer.BaseOffset));
    }

    public async Task RollAsync(params int[] nodes)
    {
        foreach (int node in nodes)
            await OnNodeAsync(node, Log(node).Roll);
    }

    public Task OnNodeAsync(int node, Action work) => cluster.Machines[node - 1].Process!.Scheduler.RunBlocking(work);

    /// <summary>Returns the file and the position of the batch with an offset.</summary>
    public (string Path, int Position) PlaceOf(int node, long offset, TopicPartition? partition = null)
    {
        string folder = $"/data/{partition ?? Topic}/";
        foreach (
            string path in Disk(node)
                .ListFiles()
                .Where(path => path.StartsWith(folder, StringComparison.Ordinal) && path.EndsWith(".log", StringComparison.Ordinal))
        )
        {
            var batches = new RecordBatchEnumerator(Disk(node).Read(path));
            while (batches.MoveNext())
            {
                if (batches.Current.LastOffset >= offset)
                    return (path, batches.Position);
            }
        }

        throw new KeyNotFoundException($"offset {offset}");
    }

    /// <summary>Flips a bit of a batch on the disk, and drops the file from the page cache.</summary>
    public void Flip(int node, long offset, int at = RecordBatchLayout.HeaderBytes + 7, TopicPartition? partition = null)
    {
        (string path, int position) = PlaceOf(node, offset, partition);
        Disk(node).FlipBit(path, position + at, 0);
        Disk(node).Evict(path);
    }

    /// <summary>Has a node look at a segment, as its scrubber would.</summary>
    public Task InspectAsync(int node, long offset) => OnNodeAsync(node, () => Log(node).Inspect((Offset)offset));

    public async Task ScrubAsync(int node)
    {
        Scrubber scrubber = cluster.Node(node).Part<StoragePart>().Store.Scrubber;
        scrubber.StartPass();
        await cluster.UntilAsync(() => !scrubber.Progress.Any(static each => each.IsRunning));
    }

    public async Task<FetchResponse.PartitionData> FetchAsync(long offset, bool isCommitted = false)
    {
        FetchRequest request = Batches.Fetch("t", 0, offset);
        request.IsolationLevel = (sbyte)(isCommitted ? 1 : 0);
        return (await cluster.AskAsync(Registration.Leader, request, 12)).Responses[0].Partitions[0];
    }

    /// <summary>Reads to the end as a consumer does, which tries again after retriable errors.</summary>
    public async Task<List<string>> ConsumeAsync(long from = 0)
    {
        List<string> values = [];
        for (int errors = 0; from < Written; )
        {
            FetchResponse.PartitionData data = await FetchAsync(from);
            if (data.ErrorCode != 0 || data.Records.Length == 0)
            {
                Assert.Contains(
                    (ErrorCode)data.ErrorCode,
                    new[] { ErrorCode.None, ErrorCode.KafkaStorageError, ErrorCode.NotLeaderOrFollower }
                );
                Assert.InRange(++errors, 0, 100);
                await cluster.World.Driver.Scheduler.Delay(TimeSpan.FromMilliseconds(100));
                continue;
            }

            from = NextOffset(data.Records.Memory);
            values.AddRange(Batches.Values(data.Records));
        }

        return values;
    }

    public async Task RestartAsync(int node, Action whileStopped, bool isKilled = false)
    {
        if (isKilled)
            cluster.Kill(node);
        else
            await cluster.StopAsync(node);
        whileStopped();
        Task started = cluster.StartAsync(node);
        await started;
        Watch(node);
    }

    /// <summary>Returns the ranges that are damaged afterwards.</summary>
    public async Task<IReadOnlyList<DamageStatus>> AcceptAsync(int node, AcceptedGap gap)
    {
        await cluster.Node(node).Part<RepairPart>().Repair.AcceptAsync(Topic, gap);
        return Open(node);
    }

    /// <summary>Waits until the replicas know of no damage, and asserts that their files have the same batches.</summary>
    public async Task AssertEqualAsync(params int[] nodes)
    {
        await cluster.UntilAsync(() =>
            nodes.All(node => cluster.Replica(node, "t") is { Log: { Damage.Count: 0 } log } && log.LogEndOffset == Written)
        );
        Assert.All(nodes, node => Assert.Equal(Stored(nodes[0]), Stored(node)));
    }

    public byte[] Stored(int node) =>
        [
            .. Disk(node)
                .ListFiles()
                .Where(static path =>
                    path.StartsWith("/data/t-0/", StringComparison.Ordinal) && path.EndsWith(".log", StringComparison.Ordinal)
                )
                .SelectMany(Disk(node).Read),
        ];

    private static long NextOffset(ReadOnlyMemory<byte> records)
    {
        long next = -1;
        var batches = new RecordBatchEnumerator(records.Span);
        while (batches.MoveNext())
        {
            Assert.True(RecordBatch.IsValid(batches.CurrentBytes));
            next = batches.Current.LastOffset + 1;
        }

        return next;
    }

    private void Watch(int node) => cluster.Node(node).Context.Damage.Changed += status => Changes.Add((node, status));
}
