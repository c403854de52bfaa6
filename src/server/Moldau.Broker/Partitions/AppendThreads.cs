using Moldau.Broker.Scheduling;
using Moldau.Protocol.Compression;
using Moldau.Protocol.Messages;
using Moldau.Replication;
using Moldau.Runtime;
using Moldau.Storage.Scheduling;

namespace Moldau.Broker.Partitions;

/// <summary>Represents the append of a batch that has left its socket thread.</summary>
internal interface IDelayedAppend
{
    /// <summary>Gets the partition; null if this node does not have it.</summary>
    IPartition? Partition { get; }

    /// <summary>Gets the size of the batch.</summary>
    int Bytes { get; }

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

    /// <summary>How often a request that waits for room checks whether this broker still leads.</summary>
    private static readonly TimeSpan LeaderCheck = TimeSpan.FromMilliseconds(100);

    private readonly DirectoryThreads threads = new(scheduler);

    /// <summary>Runs appends on blocking threads, one at a time, with one change of threads for each disk, when its backlog has room.</summary>
    /// <param name="appends">The appends.</param>
    /// <param name="append">Runs an append.</param>
    /// <param name="refuse">Refuses a batch that is too large for the memory of the node when it is decompressed.</param>
    public async Task RunDelayedAsync<T>(List<T> appends, Action<T> append, Action<T> refuse)
        where T : IDelayedAppend
    {
        if (appends.Count > 1)
            await FirstAppends.PrepareAsync(
                scheduler,
                appends.Select(static each => each.Partition).OfType<HostedPartition>().Select(static each => each.Log)
            );
        foreach (IGrouping<object?, T> disk in appends.GroupBy(static each => each.Partition?.Disk))
        {
            AppendBacklog? backlog = disk.First().Partition?.Writer.Backlog;
            long bytes = disk.Sum(static each => (long)each.Bytes);
            IPartition[] targets = [.. disk.Select(static each => each.Partition).OfType<IPartition>()];
            if (backlog is not null && !await ReserveUnlessReplacedAsync(backlog, bytes, targets))
            {
                // Refusals need no thread of the stalled directory.
                disk.ToList().ForEach(append);
                continue;
            }

            try
            {
                await RunAllAsync(new Queue<T>(disk), append, refuse);
            }
            finally
            {
                backlog?.Return(bytes);
            }
        }
    }

    // Returns false if all partitions have got other leaders. A write to a stalled volume can block in the file system, and would keep its
    // producer from the next leader. So it is not begun while the controller may still decide.
    private async Task<bool> ReserveUnlessReplacedAsync(AppendBacklog backlog, long bytes, IPartition[] targets)
    {
        while (Array.Exists(targets, static each => each.Succession.IsExpected))
            await scheduler.Delay(LeaderHandOver.Poll);
        Task? reserved = null;
        while (!Array.TrueForAll(targets, static each => each.Check(ReplicaUse.Queue).IsRefused))
        {
            reserved ??= backlog.ReserveAsync(bytes);
            if (await reserved.EndsWithinAsync(LeaderCheck, scheduler))
                return true;
        }

        if (reserved is not null)
            _ = ReturnAsync(reserved);
        return false;

        async Task ReturnAsync(Task turn)
        {
            await turn;
            backlog.Return(bytes);
        }
    }

    private async Task RunAllAsync<T>(Queue<T> left, Action<T> append, Action<T> refuse)
        where T : IDelayedAppend
    {
        while (left.Count > 0)
        {
            try
            {
                await RunSomeAsync(left, append);
            }
            catch (DecompressionLimitException)
            {
                refuse(left.Dequeue());
            }
        }
    }

    // A batch that has needed more memory than expected is the last one, so that other requests get their turn at that memory.
    private Task RunSomeAsync<T>(Queue<T> left, Action<T> append)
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

        void AppendSome()
        {
            attempts++;
            do
            {
                append(left.Peek());
                left.Dequeue();
            } while (left.Count > 0 && attempts == 1);
        }
    }

    // An append that waits for a hanging disk has no buffer, and must not keep the memory from those of other disks.
    private async Task WaitUnlessHangingAsync(Task running, IPartition partition)
    {
        while (!partition.Check(ReplicaUse.Buffer).IsRefused && !await running.EndsWithinAsync(TimeSpan.FromSeconds(1), scheduler)) { }
    }

    /// <summary>
    /// Returns whether a request has too many bytes for a socket thread to decompress for validation, or to compress with the codec of
    /// their topic.
    /// </summary>
    public bool IsSlowToValidate(ProduceRequest request, bool byId)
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
