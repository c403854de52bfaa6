namespace Moldau.Simulation.Disk;

/// <summary>
/// A file's content twice: as processes see it (page cache) and as a power cut leaves it (platter), with the changes between the two.
/// A sector on the platter always holds what the cache held in it at some moment since the last flush, as on a real machine: a later
/// write to a sector never survives without an earlier one to the same sector.
/// </summary>
internal sealed class FileNode : DiskNode
{
    private PagedBytes cache = new();
    private PagedBytes platter = new();
    private PagedBytes baseline = new(); // the cache when pending was last emptied
    private List<Change> pending = [];
    private HashSet<long>? cold; // pages that were evicted and have not been touched since

    public long Length => cache.Length;

    /// <summary>Gets whether a flush changes the length on the platter.</summary>
    public bool HasNewLength => cache.Length != platter.Length;

    /// <summary>Gets the pages that have not been sent to the <see cref="SimulatedVolume"/>, on a disk that has one.</summary>
    public HashSet<long> UnsentPages => field ??= [];

    public long AllocatedBytes => cache.AllocatedBytes;

    public long MissingBytes(long position, int count) => cache.MissingBytes(position, count);

    public int Read(long position, Span<byte> target)
    {
        Load(position, target.Length);
        return cache.Read(position, target);
    }

    /// <summary>Reads what the device has. Dirty pages are written back first, as before a direct read on Linux.</summary>
    public int ReadStored(long position, Span<byte> target)
    {
        if (pending.Count == 0)
            return platter.Read(position, target);
        FileNode written = Clone();
        written.Flush();
        return written.platter.Read(position, target);
    }

    /// <summary>Brings the pages of a range into the cache. Returns whether any of them was not there.</summary>
    public bool Load(long position, int count)
    {
        bool wasCold = false;
        long end = Math.Min(position + count, Length);
        for (long page = position / PagedBytes.PageBytes; cold is { Count: > 0 } && page * PagedBytes.PageBytes < end; page++)
            wasCold |= cold.Remove(page);
        return wasCold;
    }

    /// <summary>Writes dirty pages back, and drops all pages from the cache.</summary>
    public void Evict()
    {
        Flush();
        cache = platter.Share();
        Settle();
        cold = [];
        for (long page = 0; page * PagedBytes.PageBytes < Length; page++)
            cold.Add(page);
    }

    /// <summary>Writes dirty pages back, and then changes the platter. Pages that are in the cache keep their content.</summary>
    public void Damage(long position, ReadOnlySpan<byte> bytes)
    {
        Flush();
        platter.Write(position, bytes[..(int)Math.Clamp(platter.Length - position, 0, bytes.Length)]);
        foreach (long page in cold ?? [])
            cache.SharePage(platter, page);
        Settle();
    }

    public void Write(long position, ReadOnlySpan<byte> source)
    {
        if (source.IsEmpty)
            return;
        Load(position, source.Length);
        pending.Add(new Change(position, source.ToArray()));
        cache.Write(position, source);
    }

    public void SetLength(long length)
    {
        pending.Add(new Change(length, null));
        cache.SetLength(length);
    }

    /// <summary>
    /// Everything changed since the last flush reaches the platter; pages a failed flush left behind do not, unless changed again.
    /// </summary>
    public void Flush()
    {
        foreach (Change change in pending)
        {
            if (change.Data is null)
            {
                platter.SetLength(change.Position);
                continue;
            }

            long last = (change.End - 1) / PagedBytes.PageBytes;
            for (long page = change.Position / PagedBytes.PageBytes; page <= last; page++)
                platter.SharePage(cache, page);
        }

        platter.SetLength(cache.Length);
        Settle();
    }

    /// <summary>Flushes, except for the latest writes if they all begin at or behind a position.</summary>
    public void FlushTo(long length)
    {
        int covered = pending.FindLastIndex(change => change.Data is null || change.Position < length) + 1;
        if (covered == pending.Count)
        {
            Flush();
            return;
        }

        // The flush sees the file as it was before these writes.
        (PagedBytes present, List<Change> later) = (cache, pending[covered..]);
        (cache, pending) = (baseline.Share(), pending[..covered]);
        foreach (Change change in pending)
        {
            if (change.Data is null)
                cache.SetLength(change.Position);
            else
                cache.Write(change.Position, change.Data);
        }

        Flush();
        (cache, pending) = (present, later);
    }

    /// <summary>
    /// Some of it reached the platter; the rest never will, though the cache shows it and counts as clean (as Linux does).
    /// </summary>
    public void FailFlush(SeededRandom random)
    {
        Persist(random);
        Settle();
    }

    /// <summary>The power is gone: what had reached the platter, in whole or in part, is what there is.</summary>
    public void PowerCut(SeededRandom random)
    {
        Persist(random);
        cache = platter.Share();
        cold = null;
        Settle();
    }

    public FileNode Clone() =>
        new()
        {
            cache = cache.Share(),
            platter = platter.Share(),
            baseline = baseline.Share(),
            pending = [.. pending],
            cold = cold is null ? null : [.. cold],
            Modified = Modified,
        };

    private void Settle()
    {
        pending.Clear();
        baseline = cache.Share();
    }

    private void Persist(SeededRandom random)
    {
        int unit = random.Chance(500) ? 512 : PagedBytes.PageBytes;
        SurvivalMood mood = new(random, pending.Count);
        PagedBytes running = baseline.Share();
        for (int i = 0; i < pending.Count; i++)
        {
            Change change = pending[i];
            Survival fate = mood.Of(i);
            if (change.Data is null)
            {
                running.SetLength(change.Position);
                if (fate == Survival.Whole)
                    platter.SetLength(change.Position);
                continue;
            }

            running.Write(change.Position, change.Data);
            if (fate == Survival.None)
                continue;
            for (long at = change.Position / unit * unit; at < change.End; at += unit)
            {
                if (fate == Survival.Whole || random.Chance(500))
                    platter.CopyRange(running, at, unit);
            }

            // The new length is in the inode, not in the data: torn data may be there without it, or it without the data.
            if (change.End > platter.Length && (fate == Survival.Whole || random.Chance(500)))
                platter.ExtendTo(change.End);
        }

        platter.SetLength(platter.Length); // nothing lingers beyond the end
    }

    /// <summary>A write, or without data a new length.</summary>
    private readonly record struct Change(long Position, byte[]? Data)
    {
        public long End => Position + (Data?.Length ?? 0);
    }
}
