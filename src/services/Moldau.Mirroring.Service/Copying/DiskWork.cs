using Moldau.Client.Waiting;

namespace Moldau.Mirroring.Service.Copying;

/// <summary>Runs work for partitions on the threads of their disks, and does not wait for a disk that hangs.</summary>
internal static class DiskWork
{
    /// <summary>Runs work once for each disk, with its items. Returns whether all has ended within <see cref="Limits.DiskWait"/>.</summary>
    public static async Task<bool> RunAsync<T>(
        MirrorHost host,
        IEnumerable<T> items,
        Func<T, PartitionCopy> copyOf,
        Action<IEnumerable<T>> work,
        CancellationToken stopped
    )
    {
        Task[] disks =
        [
            .. from item in items
            group item by copyOf(item).Partition.Disk into disk
            select copyOf(disk.First()).Partition.RunBlockingAsync(host.Threads, () => work(disk)),
        ];
        if (disks.Length == 0)
            return true;
        using var limit = new CancellationTokenSource(Limits.DiskWait, host.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, stopped);
        try
        {
            foreach (Task disk in disks)
                await disk.OrCancelled(either.Token);
            return true;
        }
        catch (OperationCanceledException) when (!stopped.IsCancellationRequested)
        {
            return false;
        }
    }
}
