using Moldau.Runtime.Files;
using Moldau.Storage.Directories;

namespace Moldau.Storage.Scrubbing;

/// <summary>
/// Represents a pass over one log directory: the checks of other files, then its logs. The work is a sequence of small steps, each of which yields the
/// bytes that it counts against the rate. No lock is held between steps. Blocking. Used by one thread at a time.
/// </summary>
/// <param name="store">The store.</param>
/// <param name="directory">The directory.</param>
/// <param name="start">The place at which to begin.</param>
/// <param name="before">What the pass has done up to there.</param>
internal sealed class ScrubPass(LogStore store, LogDirectory directory, ScrubPosition start, ScrubProgress before) : IDisposable
{
    private const string Denied = "the rest of the log is not checked. Give the user of the node permission to read and write the file";

    private IEnumerator<long>? steps;

    /// <summary>Gets or sets the place at which the pass would continue after a restart; null when it has ended.</summary>
    public ScrubPosition? Position { get; set; } = start;

    /// <summary>Gets or sets the bytes of segments that were read.</summary>
    public long BytesDone { get; set; } = before.BytesDone;

    /// <summary>Gets the bytes of all segments when the pass began or was resumed.</summary>
    public long BytesTotal { get; private set; }

    /// <summary>Gets or sets the number of damaged ranges and files.</summary>
    public long Findings { get; set; } = before.Findings;

    /// <summary>Runs steps until they have counted a number of bytes, or the pass ends. Returns the bytes.</summary>
    public long Run(long bytes)
    {
        steps ??= Steps().GetEnumerator();
        long spent = 0,
            reported = directory.DamagedFiles;
        while (spent < bytes && !directory.IsOffline && steps.MoveNext())
            spent += steps.Current;
        Findings += directory.DamagedFiles - reported;
        return spent;
    }

    public void Dispose() => steps?.Dispose();

    private IEnumerable<long> Steps()
    {
        ScrubPosition first = Position!;
        PartitionLog[] logs = [.. store.LogsWhere(log => log.Directory == directory)];
        BytesTotal = logs.Sum(static log => log.SizeInBytes);
        foreach (long bytes in Guarded(SmallFiles(), null))
            yield return bytes;
        foreach (PartitionLog log in logs.Where(log => !first.IsAfter(log.Partition)))
        {
            long from = log.Partition == first.Partition ? first.Offset : 0;
            Position = new ScrubPosition(log.Partition, from);
            // A log that was moved meanwhile belongs to the passes of its new directory.
            if (log.State is { Closed: false } state && state.Directory == directory)
            {
                foreach (long bytes in Guarded(new LogScrub(this, state).Steps(from), state))
                    yield return bytes;
            }
        }

        if (!directory.IsOffline)
            Position = null;
    }

    private IEnumerable<long> SmallFiles()
    {
        MetaPropertiesCopy.Check(directory);
        CheckpointCheck.Scrub(directory);
        yield return Limits.ScrubFileBytes;
        // Once for the node: by the directory that it cannot do without.
        if (directory != (store.Find(WellKnown.ClusterMetadata)?.Directory ?? store.AllDirectories[0]))
            yield break;
        foreach (Action check in store.FileChecks)
        {
            check();
            yield return Limits.ScrubFileBytes;
        }
    }

    private IEnumerable<long> Guarded(IEnumerable<long> work, Logs.LogState? log)
    {
        using IEnumerator<long> each = work.GetEnumerator();
        while (TryMoveNext(each, log))
            yield return each.Current;
    }

    // The only place that handles a failure of the scrubber. Only one of the disk takes the directory offline.
    private bool TryMoveNext(IEnumerator<long> work, Logs.LogState? log)
    {
        try
        {
            return work.MoveNext();
        }
        catch (IOException broken)
        {
            if (log is { Closed: true })
                return false;
            if (broken is DiskException { Failure: not DiskFailure.Denied } && !directory.StaysOnlineAfter(broken))
                directory.Fail(broken);
            else if (broken is DiskException { Failure: DiskFailure.Denied } denied)
                directory.Report(new Integrity.DamagedFile(denied.Path, "the node may not read it", false, Denied));
            else
                LogMessages.ScrubSkipped(store.Logger, log?.Folder ?? directory.Path, broken.Message);
            return false;
        }
    }
}
