using Moldau.Runtime;
using Moldau.Runtime.Files;
using Moldau.Storage.Scheduling;

namespace Moldau.Storage.Journaling;

/// <summary>
/// Writes the zeros of a ring in the background: it adds files before the free ones run out, and erases the records in those that stay
/// unused.
/// </summary>
internal sealed class JournalGrowth(LogDirectory directory, JournalRing ring) : BackgroundLoop(directory.Scheduler, "journal-growth")
{
    // Its own thread, so that it does not wait behind a release.
    private readonly string thread = $"growth of the journal in {directory.Path}";
    private long refusedUntilMs = long.MinValue;

    /// <summary>Gets whether the ring is going to get another file if it needs one.</summary>
    public bool CanGrow =>
        !IsStopped
        && directory.UptimeMs >= Volatile.Read(ref refusedUntilMs)
        && (!ring.Exists || NextBytes > 0)
        && directory.Space.HasAmpleRoomFor(ring.Exists ? NextBytes : 0);

    /// <summary>Gets whether the ring needs another file, and can get it.</summary>
    /// <remarks>The room for the frames that arrive during a release is made before it, while the volume has bandwidth to spare.</remarks>
    public bool IsGrowthDue => ring.Exists && ring.FreeBytes <= ring.FreshBytes / 2 && CanGrow;

    private int NextBytes
    {
        get
        {
            long total = ring.Files.Sum(static file => (long)file.Size),
                wanted = Math.Min(Math.Clamp(total, Limits.JournalFileBytesMin, Limits.JournalFileBytesMax), ring.Capacity / 8);
            return total + wanted > ring.Capacity ? 0 : (int)wanted & -Limits.BlockBytes;
        }
    }

    private int PieceBytes => directory.Io.ShareOf(IoClass.Release).Bytes;

    /// <summary>Gets or sets whether a log waits for the first files.</summary>
    public bool IsCreationDue
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>Erases what earlier generations have left in a file, if some of it was written before a time.</summary>
    public async Task EraseAsync(JournalFile file, long beforeMs, Func<bool> goesOn)
    {
        for (bool isLeft = file.HasStaleRecords(beforeMs); isLeft && !directory.IsOffline && goesOn(); directory.Io.Progressed())
            await RunBlocking(() => isLeft = file.Erase(PieceBytes));
    }

    // The only place that handles a failure. After a shortage the ring keeps its size for a while, and without one logs are flushed in place.
    protected override async Task<NextTurn> TurnAsync(CancellationToken stopped)
    {
        try
        {
            if (IsCreationDue && !ring.Exists && CanGrow)
                await CreateAsync();
            while (IsGrowthDue && !directory.IsOffline)
                await AddAsync();
            foreach (JournalFile file in ring.Files)
                await EraseAsync(file, directory.UptimeMs - Limits.JournalEraseMs, () => !IsStopped && file.UsedBytes == 0);
        }
        catch (IOException failure)
        {
            Volatile.Write(ref refusedUntilMs, directory.UptimeMs + Limits.LowVolumeCheckMs);
            directory.FailUnlessShortage(failure);
        }

        IsCreationDue = false;
        directory.JournalRounds.Resume();
        return NextTurn.WhenWoken;
    }

    // An earlier attempt may have left files.
    private async Task CreateAsync()
    {
        await RunBlocking(ring.Delete);
        while (ring.Files.Length < Limits.JournalFilesMin && !IsStopped)
            await AddAsync();
    }

    private async Task AddAsync()
    {
        string path = JournalNames.PathOf(directory.Path, ring.Files.Length);
        int bytes = 0;
        IFile? zeros = null;
        try
        {
            await RunBlocking(() =>
            {
                bytes = NextBytes;
                directory.Files.Open(path, FileOpen.CreateEmpty).Dispose();
                zeros = directory.Files.OpenDirect(path, writesThrough: false);
            });
            for (int at = 0; at < bytes && !IsStopped; directory.Io.Progressed())
                await RunBlocking(() => at += Write(zeros!, at, Math.Min(PieceBytes, bytes - at)));
            if (!IsStopped)
                await RunBlocking(() => Complete(zeros!, path, bytes));
        }
        finally
        {
            zeros?.Dispose();
        }

        if (ring.Exists)
            directory.JournalRounds.Resume();
    }

    private int Write(IFile file, int position, int bytesMax)
    {
        ReadOnlySpan<byte> zeros = JournalFile.Zeros(bytesMax);
        file.Write(position, zeros);
        directory.Written(zeros.Length);
        return zeros.Length;
    }

    private void Complete(IFile zeros, string path, int bytes)
    {
        zeros.Flush();
        directory.Files.FlushDirectory(directory.Path);
        ring.Add(new JournalFile(directory.Files.OpenDirect(path, writesThrough: true), path, bytes));
    }

    private Task RunBlocking(Action work) => directory.Scheduler.RunBlockingOn(thread, work);
}
