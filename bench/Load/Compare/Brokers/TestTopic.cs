using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Protocol;

namespace Moldau.Load.Compare.Brokers;

/// <summary>A topic of one cell. It goes when the cell ends, so that what one cell wrote does not stand in the next one's way.</summary>
internal sealed class TestTopic : IAsyncDisposable
{
    private const int ReplicasMax = 3;

    private static int names;

    private readonly BrokerUnderTest broker;
    private readonly int[] leaders;

    private TestTopic(BrokerUnderTest broker, string name, Uuid id, int[] leaders)
    {
        this.broker = broker;
        this.leaders = leaders;
        (Name, Id) = (name, id);
    }

    public string Name { get; }

    public Uuid Id { get; }

    public int Partitions => leaders.Length;

    public System.Net.IPEndPoint EndPoint => broker.EndPoint;

    /// <summary>Where the leader of a partition was when the topic was made.</summary>
    public System.Net.IPEndPoint LeaderOf(int partition) => broker.EndPointOf(leaders[partition]);

    /// <summary>Returns a name that no earlier topic had, which a broker could still be deleting.</summary>
    public static string Unique(string prefix) => $"{prefix}-{Interlocked.Increment(ref names)}";

    /// <summary>
    /// Makes it and waits until every partition is led. In a cluster it has three replicas, two of which must be in sync.
    /// </summary>
    public static async Task<TestTopic> CreateAsync(
        BrokerUnderTest broker,
        string name,
        int partitions,
        Dictionary<string, string>? configs = null
    )
    {
        short replicas = (short)Math.Min(ReplicasMax, broker.Nodes);
        configs ??= [];
        if (replicas > 1)
            configs["min.insync.replicas"] = "2";
        IReadOnlyList<TopicCreation> made = await broker.Client.Admin.Topics.CreateAsync([
            new NewTopic(name, partitions, replicas) { Configs = configs },
        ]);
        made[0].ThrowIfFailed();
        TopicMetadata described = await DescribedAsync(broker, name, partitions, static partition => partition.LeaderId >= 0);
        var topic = new TestTopic(broker, name, made[0].Id, [.. described.Partitions.Select(static partition => partition.LeaderId)]);
        // A broker may tell of a leader before it leads; who is asked for offsets does.
        await topic.EndsAsync();
        return topic;
    }

    /// <summary>The end offset of each partition.</summary>
    public async Task<long[]> EndsAsync()
    {
        long[] ends = new long[Partitions];
        foreach (
            ListedOffset end in await broker.Client.Admin.Partitions.ListOffsetsAsync(
                Enumerable.Range(0, Partitions).ToDictionary(partition => new TopicPartition(Name, partition), _ => OffsetSpec.Latest)
            )
        )
        {
            if (end.Error != ErrorCode.None)
                throw new Wire.ReplayException($"end offset of {end.Partition}: {end.Error}");
            ends[end.Partition.Partition] = end.Offset;
        }

        return ends;
    }

    /// <summary>Waits until all replicas of all partitions are in sync.</summary>
    public Task InSyncAsync() =>
        DescribedAsync(broker, Name, Partitions, static partition =>
            partition.LeaderId >= 0 && partition.Isr.Count == partition.Replicas.Count
        );

    private static async Task<TopicMetadata> DescribedAsync(
        BrokerUnderTest broker,
        string name,
        int partitions,
        Func<PartitionMetadata, bool> isReady
    )
    {
        long began = System.Diagnostics.Stopwatch.GetTimestamp();
        while (System.Diagnostics.Stopwatch.GetElapsedTime(began) < Limits.PartitionsStep)
        {
            IReadOnlyList<TopicMetadata> seen = await broker.Client.Admin.Topics.DescribeAsync([name]);
            if (seen is [{ Error: ErrorCode.None } described] && described.Partitions.Count(isReady) == partitions)
                return described;
            await Task.Delay(Limits.SettlingStep);
        }

        throw new Wire.ReplayException($"topic {name} was not ready after {Limits.PartitionsStep}");
    }

    public async ValueTask DisposeAsync() => (await broker.Client.Admin.Topics.DeleteAsync([Name]))[0].ThrowIfFailed();
}
