using Moldau.Broker.Scheduling;
using Moldau.Protocol.Compression;
using Moldau.Protocol.Messages;
using Moldau.Protocol.Transport;

namespace Moldau.Broker.Partitions;

/// <summary>Specifies why the appends of a request leave its socket thread.</summary>
internal enum AppendDelay
{
    /// <summary>They do not.</summary>
    None,

    /// <summary>Too many bytes have to be decompressed or compressed.</summary>
    Compression,

    /// <summary>Recent writes have waited for the disk (<see cref="WritePressure"/>).</summary>
    Pressure,

    /// <summary>They are the first ones of their logs (<see cref="IPartition.IsAppendSlow"/>).</summary>
    FirstOfLog,
}

/// <summary>Represents the append of a batch that has left its socket thread.</summary>
internal interface IDelayedAppend
{
    /// <summary>Gets the partition; null if this node does not have it.</summary>
    IPartition? Partition { get; }

    /// <summary>Gets the size of the batch if it is compressed, and otherwise 0.</summary>
    int CompressedBytes { get; }
}

/// <summary>Chooses the threads on which the batches of Produce requests are appended. Thread-safe.</summary>
internal sealed class AppendThreads(PartitionFinder partitions, IScheduler scheduler)
{
    /// <summary>
    /// Maximum number of compressed bytes in a Produce request that the network thread validates itself. Larger requests go to a blocking
    /// thread. Decompressing 64 KiB takes up to 0.5 ms, as long as validating 1 MiB of uncompressed records; the change of threads costs
    /// 0.1 ms.
    /// </summary>
    internal const int InlineCompressedBytes = 64 * 1024;

    // Few records compress better. A batch that does is decompressed again, with more memory.
    private const int ExpectedRatio = 8;

    private readonly WritePressure pressure = new(scheduler.Time);
    private readonly DirectoryThreads threads = new(scheduler);

    /// <summary>Returns why a whole request cannot be appended on its socket thread.</summary>
    public AppendDelay DelayOf(ProduceRequest request, bool byId) =>
        IsSlowToValidate(request, byId) ? AppendDelay.Compression
        : pressure.IsHigh ? AppendDelay.Pressure
        : AppendDelay.None;

    /// <summary>Records how long the appends of a request took on its socket thread.</summary>
    public void AppendedInline(TimeSpan duration) => pressure.Record(duration);

    /// <summary>Runs appends on blocking threads, one at a time, with one change of threads for each disk.</summary>
    /// <param name="delay">Why they are delayed.</param>
    /// <param name="appends">The appends.</param>
    /// <param name="append">Runs an append.</param>
    /// <param name="refuse">Refuses a batch that is too large for the memory of the node when it is decompressed.</param>
    public async Task RunDelayedAsync<T>(AppendDelay delay, List<T> appends, Action<T> append, Action<T> refuse)
        where T : IDelayedAppend
    {
        if (delay == AppendDelay.FirstOfLog && appends.Count > 1)
            await FirstAppends.PrepareAsync(
                scheduler,
                appends.Select(static each => each.Partition).OfType<HostedPartition>().Select(static each => each.Log)
            );
        foreach (IGrouping<object?, T> disk in appends.GroupBy(static each => each.Partition?.Disk))
        {
            var left = new Queue<T>(disk);
            while (left.Count > 0)
            {
                try
                {
                    await RunSomeAsync(delay, left, append);
                }
                catch (DecompressionLimitException)
                {
                    refuse(left.Dequeue());
                }
            }
        }
    }

    // A batch that has needed more memory than expected is the last one, so that other requests get their turn at that memory.
    private Task RunSomeAsync<T>(AppendDelay delay, Queue<T> left, Action<T> append)
        where T : IDelayedAppend
    {
        int attempts = 0;
        if (left.Peek().Partition is not { } partition)
            return scheduler.RunBlocking(AppendSome);
        return partition.Memory.DecompressAsync(
            work => partition.RunBlockingAsync(threads, work),
            AppendSome,
            ExpectedRatio * (long)left.Max(static each => each.CompressedBytes),
            partition.Memory.DecompressedBytesMax,
            running => WaitUnlessHangingAsync(running, partition)
        );

        // Only the append itself is measured: if the time in the queue or for decompression counted, busy threads would look like a slow
        // disk, and appends would never return to the network threads.
        void AppendSome()
        {
            long start = scheduler.Time.GetTimestamp();
            attempts++;
            do
            {
                append(left.Peek());
                left.Dequeue();
            } while (left.Count > 0 && attempts == 1);
            if (delay == AppendDelay.Pressure)
                pressure.Record(scheduler.Time.GetElapsedTime(start));
        }
    }

    // An append that waits for a hanging disk has no buffer, and must not keep the memory from those of other disks.
    private async Task WaitUnlessHangingAsync(Task running, IPartition partition)
    {
        while (!partition.IsHanging && !await running.EndsWithinAsync(TimeSpan.FromSeconds(1), scheduler)) { }
    }

    // Compressed batches are decompressed for validation, and others are compressed if the topic has a codec of its own. If they are large,
    // that takes too long for a network thread.
    private bool IsSlowToValidate(ProduceRequest request, bool byId)
    {
        long all = 0,
            slow = 0;
        foreach (ProduceRequest.TopicProduceData topic in request.TopicData)
        {
            foreach (ProduceRequest.PartitionProduceData partition in topic.PartitionData)
                all += partition.Records.Length;
        }

        if (all <= InlineCompressedBytes)
            return false;
        foreach (ProduceRequest.TopicProduceData topic in request.TopicData)
        {
            foreach (ProduceRequest.PartitionProduceData partition in topic.PartitionData)
            {
                if (UnvalidatedBatch.IsCompressed(partition.Records.Memory.Span) || IsCompressedHere(topic, partition.Index, byId))
                    slow += partition.Records.Length;
            }
        }

        return slow > InlineCompressedBytes;
    }

    private bool IsCompressedHere(ProduceRequest.TopicProduceData topic, int partition, bool byId)
    {
        _ = byId ? partitions.Find(topic.TopicId, partition, out IPartition? hosted) : partitions.Find(topic.Name, partition, out hosted);
        return hosted is not null && hosted.Config.CompressionType is not ("producer" or "uncompressed");
    }
}
