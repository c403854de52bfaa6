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
            return bytes > 0 && (Volume is not null || directory.Space.HasAmpleRoomFor(bytes));
        }
    }

    // The room for the frames that arrive during a release is made before it, while the volume has bandwidth to spare.
    private bool IsGrowthDue => directory.Journal.Usage is { Exists: true } usage && usage.FreeBytes <= usage.FreshFileBytes / 2 && CanGrow;

    private JournalVolume? Volume => directory.Journal.Volume;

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
        for (; isLeft && !directory.IsOffline && goesOn(); Progressed())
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
        long share = Volume?.ShareBytes ?? directory.TotalBytes / Limits.JournalShare,
            capacity = Math.Max(Limits.JournalBytesMin, Math.Min(configuredBytes, share));
        lock (state.Gate)
            state.Ring.Capacity = capacity;
    }

    private async Task AddAsync()
    {
        RingUsage usage = directory.Journal.Usage;
        string path = JournalNames.PathOf(directory.JournalFolder, usage.Files);
        int bytes = usage.NextFileBytes;
        IFile? zeros = null;
        try
        {
            await RunBlocking(() => zeros = Begin(path, bytes));
            for (int at = 0; at < bytes && !IsStopped; Progressed())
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

    private IFile Begin(string path, int bytes)
    {
        directory.Files.Open(path, FileOpen.CreateEmpty).Dispose();
        Volume?.RequireRoom(path, bytes);
        return directory.Files.OpenDirect(path, writesThrough: false);
    }

    private int Write(IFile file, int position, int bytesMax)
    {
        ReadOnlySpan<byte> zeros = JournalFile.Zeros(bytesMax);
        file.Write(position, zeros);
        if (Volume is null)
            directory.Written(zeros.Length);
        return zeros.Length;
    }

    private void Complete(IFile zeros, string path, int number, int bytes)
    {
        zeros.Flush();
        directory.Files.FlushDirectory(directory.JournalFolder);
        ring.Add(new JournalFile(directory.Files.OpenDirect(path, writesThrough: true), path, number), bytes);
    }

    // Writes to a volume of its own say nothing about that of the logs, but they show that the logs which wait for room will get it.
    private void Progressed()
    {
        if (Volume is null || directory.Journal.Rounds.IsHeld)
            directory.Io.Progressed();
    }

    private Task RunBlocking(Action work) => directory.Scheduler.RunBlockingOn(thread, work);
}
