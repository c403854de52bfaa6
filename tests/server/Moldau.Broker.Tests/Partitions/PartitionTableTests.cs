using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Broker.Partitions;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Simulation.Disk;
using Moldau.Storage;

namespace Moldau.Broker.Tests.Partitions;

public sealed class PartitionTableTests
{
    private const int Count = 3000;

    [Fact]
    public async Task Adding_the_partitions_of_a_topic_takes_linear_work()
    {
        var topic = new Uuid(1, 1);
        LogStore store = await LogStore.OpenAsync(
            new LogStoreOptions { Directories = ["/data"] },
            new SimulatedDisk(1),
            new ThreadPoolScheduler(TimeProvider.System, static (_, failure) => throw failure),
            NullLogger.Instance
        );
        PartitionLog log = store.Create(new TopicPartition("t", 0), topic, LogConfig.Default);
        HostedPartition[] all =
        [
            .. Enumerable
                .Range(0, Count)
                .Select(i => new HostedPartition(new TopicPartition("t", i), topic, log, new BrokerId(1), countsFlushedOnly: true)),
        ];
        var table = new PartitionTable();
        long before = GC.GetAllocatedBytesForCurrentThread();
        Array.ForEach(all, table.Add);

        // A copy for each partition would be 12,000 bytes on average.
        Assert.InRange((GC.GetAllocatedBytesForCurrentThread() - before) / Count, 0, 500);
        Assert.Equal(all, table.All);
        Assert.False(table.TryGet(topic, Count, out _));
        await store.CloseAsync(clean: false);
    }
}
