using System.Runtime.ExceptionServices;
using System.Runtime.InteropServices;
using Moldau.Runtime;

namespace Moldau.Streams.Disk;

/// <summary>Holds what all stores of an instance share: the folder, the cache and the threads for blocking work. Thread-safe.</summary>
internal sealed class StateDisk(IStateFolder folder, IScheduler scheduler, long cacheBytes)
{
    // More would take the processors from the tasks.
    private const int MergesMax = 2;

    private int merges;

    public IStateFolder Folder => folder;

    public BlockCache Cache { get; } = new(cacheBytes);

    /// <summary>Gets the size at which a data block ends.</summary>
    public int BlockBytes { get; init; } = 4096;

    public long NextId()
    {
        long id = 0;
        scheduler.FillRandom(MemoryMarshal.AsBytes(new Span<long>(ref id)));
        return id;
    }

    /// <summary>Takes one of the turns for merges, until <see cref="EndMerge"/>. An urgent one always gets it.</summary>
    public bool TryBeginMerge(bool isUrgent)
    {
        if (Interlocked.Increment(ref merges) <= MergesMax || isUrgent)
            return true;
        EndMerge();
        return false;
    }

    public void EndMerge() => Interlocked.Decrement(ref merges);

    /// <summary>Runs work that waits for the disk.</summary>
    /// <exception cref="IOException">The work has failed; the message names the folder.</exception>
    public async Task RunAsync(Action work)
    {
        try
        {
            await scheduler.RunBlockingOn("streams state", work);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new IOException($"cannot keep the state in {folder.Name}: {e.Message}", e);
        }
    }
}

/// <summary>Represents blocking work in the background, whose result the owner of a store takes when it has time.</summary>
internal sealed class DiskJob
{
    private ExceptionDispatchInfo? failure;
    private volatile bool isDone;

    public DiskJob(StateDisk disk, Func<TableFile?> work, Action ended) => Ended = RunAsync(disk, work, ended);

    /// <summary>Gets a task that never fails.</summary>
    public Task Ended { get; }

    public bool IsDone => isDone;

    /// <summary>Gets the table that the work has written, if it has succeeded.</summary>
    public TableFile? Table { get; private set; }

    public void ThrowIfFailed() => failure?.Throw();

    private async Task RunAsync(StateDisk disk, Func<TableFile?> work, Action ended)
    {
        try
        {
            await disk.RunAsync(() => Table = work());
        }
        catch (Exception e)
        {
            failure = ExceptionDispatchInfo.Capture(e);
        }

        isDone = true;
        ended();
    }
}
