using Moldau.Runtime;
using Moldau.Runtime.Files;
using Moldau.Storage.Scheduling;

namespace Moldau.Storage.Journaling;

/// <summary>
/// Writes the zeros of a ring in the background: it adds files before the free ones run out, and erases the records in those that stay
/// unused.
/// </summary>
internal sealed class JournalGrowth(LogDirectory directory, JournalState state, RingWriter ring, long configuredBytes)
    : BackgroundLoop(directory.Scheduler, "journal-growth")
{
    // Its own thread, so that it does not wait behind a release.
    private readonly string thread = $"growth of the journal in {directory.Path}";
    private long refusedUntilMs = long.MinValue;
    private volatile bool isCreationDue;

    /// <summary>Gets whether the ring is going to get another file if it needs one.</summary>
    public bool CanGrow
    {
        get
        {
            if (IsStopped || directory.UptimeMs < Volatile.Read(ref refusedUntilMs))
                return false;
            if (!state.HasRing)
                return directory.Space.HasAmpleRoom;
            int bytes = directory.Journal.Usage.NextFileBytes;
            return bytes > 0 && directory.Space.HasAmpleRoomFor(bytes);
        }
    }

    // The room for the frames that arrive during a release is made before it, while the volume has bandwidth to spare.
    private bool IsGrowthDue => directory.Journal.Usage is { Exists: true } usage && usage.FreeBytes <= usage.FreshBytes / 2 && CanGrow;

    private int PieceBytes => directory.Io.ShareOf(IoClass.Release).Bytes;

    /// <summary>Called after each round. Begins to create the ring, or to add a file, if that is due.</summary>
    public void WakeIfDue()
    {
        if (!state.HasRing && directory.Journal.IsUsable)
            isCreationDue = true;
        if (isCreationDue || IsGrowthDue)
            Wake();
    }

    /// <summary>Erases what earlier generations have left in a file, if some of it was written before a time.</summary>
    public async Task EraseAsync(JournalFile file, long beforeMs, Func<bool> goesOn)
    {
        bool isLeft;
        lock (state.Gate)
            isLeft = state.Ring[file].HasStaleRecords(beforeMs);
        for (; isLeft && !directory.IsOffline && goesOn(); directory.Io.Progressed())
            await RunBlocking(() => isLeft = ring.Erase(file, PieceBytes));
    }

    // The only place that handles a failure. After a shortage the ring keeps its size for a while, and without one logs are flushed in place.
    protected override async Task<NextTurn> TurnAsync(CancellationToken stopped)
    {
        try
        {
            if (isCreationDue && !state.HasRing && CanGrow)
                await CreateAsync();
            while (IsGrowthDue && !directory.IsOffline)
                await AddAsync();
            foreach (JournalFile file in ring.Files)
                await EraseAsync(file, directory.UptimeMs - Limits.JournalEraseMs, () => !IsStopped && IsUnused(file));
        }
        catch (IOException failure)
        {
            Volatile.Write(ref refusedUntilMs, directory.UptimeMs + Limits.LowVolumeCheckMs);
            directory.FailUnlessShortage(failure);
        }

        isCreationDue = false;
        directory.Journal.Rounds.Resume();
        return NextTurn.WhenWoken;
    }

    private bool IsUnused(JournalFile file)
    {
        lock (state.Gate)
            return state.Ring[file].UsedBytes == 0;
    }

    private async Task CreateAsync()
    {
        await RunBlocking(Prepare);
        while (directory.Journal.Usage.Files < Limits.JournalFilesMin && !IsStopped)
            await AddAsync();
    }

    private void Prepare()
    {
        // An earlier attempt may have left files.
        ring.Delete();
        long capacity = Math.Max(Limits.JournalBytesMin, Math.Min(configuredBytes, directory.TotalBytes / Limits.JournalShare));
        lock (state.Gate)
            state.Ring.Capacity = capacity;
    }

    private async Task AddAsync()
    {
        RingUsage usage = directory.Journal.Usage;
        string path = JournalNames.PathOf(directory.Path, usage.Files);
        int bytes = usage.NextFileBytes;
        IFile? zeros = null;
        try
        {
            await RunBlocking(() => zeros = Begin(path));
            for (int at = 0; at < bytes && !IsStopped; directory.Io.Progressed())
                await RunBlocking(() => at += Write(zeros!, at, Math.Min(PieceBytes, bytes - at)));
            if (!IsStopped)
                await RunBlocking(() => Complete(zeros!, path, usage.Files, bytes));
        }
        finally
        {
            zeros?.Dispose();
        }

        if (state.HasRing)
            directory.Journal.Rounds.Resume();
    }

    private IFile Begin(string path)
    {
        directory.Files.Open(path, FileOpen.CreateEmpty).Dispose();
        return directory.Files.OpenDirect(path, writesThrough: false);
    }

    private int Write(IFile file, int position, int bytesMax)
    {
        ReadOnlySpan<byte> zeros = JournalFile.Zeros(bytesMax);
        file.Write(position, zeros);
        directory.Written(zeros.Length);
        return zeros.Length;
    }

    private void Complete(IFile zeros, string path, int number, int bytes)
    {
        zeros.Flush();
        directory.Files.FlushDirectory(directory.Path);
        ring.Add(new JournalFile(directory.Files.OpenDirect(path, writesThrough: true), path, number), bytes);
    }

    private Task RunBlocking(Action work) => directory.Scheduler.RunBlockingOn(thread, work);
}
