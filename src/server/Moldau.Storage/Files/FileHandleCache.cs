using Moldau.Runtime.Files;
using Moldau.Storage.Indexes;

namespace Moldau.Storage.Files;

/// <summary>
/// Bounds the number of idle log files that stay open, so that ten thousand partitions do not need ten thousand descriptors. Evicts by
/// CLOCK (second chance): a file that was used since the last pass stays, and one that is held by a write, a flush or a response is never
/// closed. A hit takes only the lock of the file; the lock of the cache is taken when a file is opened.
/// </summary>
internal sealed class FileHandleCache(IFileSystem files, int capacity = Limits.CachedFilesMax)
{
    // While more files are held than the capacity, as by a response with thousands of partitions, whole rounds would be quadratic work.
    private const int CrowdedMissesMax = 16;

    private readonly Lock gate = new();
    private readonly Queue<OpenFile> clock = new();
    private bool isCrowded;

    public IFileSystem Files => files;

    /// <summary>
    /// Gets whether a flush reads back what was unflushed when the cache closed the file (<see cref="UnflushedWrites"/>). Off where flushes are
    /// rare and promise nothing: whole segments would be read.
    /// </summary>
    public bool ChecksClosedFiles { get; init; }

    /// <summary>Gets the cached pages of index files, which themselves do not stay open.</summary>
    public IndexPageCache IndexPages { get; } = new();

    /// <summary>Gets or sets the function that runs a read of a file, given by its path, on threads for its disk.</summary>
    public Func<string, Action, Task?> RunRead { get; set; } = static (_, _) => null;

    /// <summary>Gets or sets the action that is called when a region of a file could not be sent, with the path of the file.</summary>
    public Action<string, IOException> ReadFailed { get; set; } = static (_, _) => { };

    public int Count
    {
        get
        {
            lock (gate)
                return clock.Count;
        }
    }

    /// <summary>
    /// Closes idle files, the least recently used first, up to <see cref="Limits.DescriptorsReclaimed"/>. Callers may hold any lock, so a
    /// cache or file that is locked is skipped.
    /// </summary>
    public void CloseIdle()
    {
        if (!gate.TryEnter())
            return;
        try
        {
            int closed = 0;
            for (int steps = clock.Count * 2; closed < Limits.DescriptorsReclaimed && steps > 0 && clock.Count > 0; steps--)
            {
                OpenFile candidate = clock.Dequeue();
                // The files of removed segments are closed already and free no descriptor.
                bool isOpen = !candidate.IsClosing;
                if (!candidate.TryEvict())
                    clock.Enqueue(candidate);
                else if (isOpen)
                    closed++;
            }
        }
        finally
        {
            gate.Exit();
        }
    }

    /// <summary>Forgets the files of removed segments. Does nothing while the cache is locked, because a disk may hang.</summary>
    public void RemoveClosed()
    {
        if (!gate.TryEnter())
            return;
        try
        {
            for (int steps = clock.Count; steps > 0; steps--)
            {
                if (clock.Dequeue() is { IsClosing: false } open)
                    clock.Enqueue(open);
            }
        }
        finally
        {
            gate.Exit();
        }
    }

    /// <summary>
    /// Adds a file that was just opened, and closes others beyond the capacity. A file that is locked is skipped: its disk may hang.
    /// </summary>
    public void Admit(OpenFile opened)
    {
        lock (gate)
        {
            clock.Enqueue(opened);
            // Two rounds, since the first may only clear the marks of recent use.
            for (int misses = isCrowded ? CrowdedMissesMax : clock.Count * 2; clock.Count > capacity && misses > 0; )
            {
                OpenFile candidate = clock.Dequeue();
                if (candidate.TryEvict())
                    continue;
                clock.Enqueue(candidate);
                misses--;
            }

            isCrowded = clock.Count > capacity;
        }
    }
}
