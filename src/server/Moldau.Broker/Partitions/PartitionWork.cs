using Moldau.Broker.Scheduling;
using Moldau.Protocol.Batches;
using Moldau.Storage;

namespace Moldau.Broker.Partitions;

/// <summary>Runs work for one partition on the caller's thread if it can, and otherwise on the threads of the partition's disk.</summary>
internal static class PartitionWork
{
    /// <summary>Appends a small batch as the leader, on the threads of the disk if it may wait for that.</summary>
    public static async ValueTask<AppendResult> AppendAsync(
        this IPartition partition,
        Memory<byte> records,
        AppendOrigin origin,
        short produceVersion,
        short transactionVersion,
        DirectoryThreads threads
    )
    {
        if (!partition.Writer.IsAppendSlow(records.Span))
            return Append();
        AppendResult result = default;
        await partition.RunBlockingAsync(threads, () => result = Append());
        return result;

        AppendResult Append() => partition.Writer.Append(records, origin, produceVersion, guard: null, transactionVersion);
    }

    /// <summary>Examines the bytes of a read.</summary>
    /// <param name="partition">The partition that was read.</param>
    /// <param name="threads">The caller's share of the threads.</param>
    /// <param name="examine">Is told whether it may wait for the disk. Returns null if it has to and may not.</param>
    public static async ValueTask<T> ExamineAsync<T>(this IPartition partition, DirectoryThreads threads, Func<bool, T?> examine)
        where T : struct
    {
        T? result = examine(false);
        if (result is null)
            await partition.RunBlockingAsync(threads, () => result = examine(true));
        return result!.Value;
    }
}
