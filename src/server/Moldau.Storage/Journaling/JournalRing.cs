using Moldau.Protocol;

namespace Moldau.Storage.Journaling;

/// <summary>
/// Represents the files of a journal as a queue: full ones, the current one, and free ones. Their generations are consecutive in that
/// order. Part of the <see cref="JournalState"/>; <see cref="RingWriter"/> makes the files follow it.
/// </summary>
internal sealed class JournalRing
{
    private readonly List<RingFile> files = [],
        full = [];

    // Files that were added or released are unlabelled until their headers have the next generations.
    private readonly Queue<RingFile> free = new(),
        unlabelled = new();
    private volatile RingFile? current;
    private long generations,
        frames,
        totalBytes,
        fullBytes,
        fullFileBytes,
        freeBytes;

    // The first files of the full ones that a release is going to free.
    private int releasing;
    private bool isWriting;
    private (long Generation, int End) lastFrame = (-1, 0);

    /// <summary>Gets whether the ring takes frames.</summary>
    public bool Exists => current is not null;

    /// <summary>Gets or sets the size up to which the ring grows; 0 until it is created.</summary>
    public long Capacity { get; set; }

    /// <summary>Gets the files in the order of their numbers.</summary>
    public IReadOnlyList<RingFile> Files => files;

    /// <summary>Gets the number of files whose first header is durable and counted. They are the first of <see cref="Files"/>.</summary>
    public int Counted { get; private set; }

    /// <summary>Gets the oldest generation whose frames are not void.</summary>
    public long FirstLive => generations - Counted;

    /// <summary>Gets the generation of the current file.</summary>
    public long Generation => current?.Generation ?? FirstLive;

    /// <summary>Gets how far the frames and the releases have got.</summary>
    public RingProgress Progress => new(full is [var oldest, ..] ? oldest.Generation : Generation, lastFrame.Generation, lastFrame.End);

    /// <summary>Gets whether a file has frames, also void ones.</summary>
    public bool HasRecords => files.Exists(static each => each.HasRecords);

    /// <summary>Gets the next file whose header has to be written, with its new generation; null if there is none.</summary>
    public (JournalFile File, long Generation)? NextLabel => unlabelled.TryPeek(out RingFile? next) ? (next.File, generations) : null;

    /// <summary>Gets what a file holds.</summary>
    public RingFile this[JournalFile file] => files[file.Number];

    /// <summary>Returns how far the files are used.</summary>
    public RingUsage UsageAt(long nowMs) =>
        new()
        {
            Exists = Exists,
            Capacity = Capacity,
            Files = files.Count,
            TotalBytes = totalBytes,
            FreeBytes = freeBytes,
            FreshBytes = fullBytes + (current?.UsedBytes ?? 0),
            FreshFileBytes = fullFileBytes + (current?.StoredBytes ?? 0),
            FullBytes = fullBytes,
            FreshAgeMs = nowMs - OldestFresh?.BegunMs,
            FrameBytes = Math.Max(RoomOf(current), free.TryPeek(out RingFile? next) ? RoomOf(next) : 0),
        };

    /// <summary>Adds a file whose zeros and name are durable.</summary>
    public void Add(JournalFile file, int bytes)
    {
        Invariant.That(file.Number == files.Count);
        files.Add(new RingFile(file, bytes));
        unlabelled.Enqueue(files[^1]);
        totalBytes += bytes;
    }

    /// <summary>Makes the file of <see cref="NextLabel"/> a free one, when its header is durable and counted.</summary>
    public void Labelled()
    {
        RingFile file = unlabelled.Dequeue();
        // Generations stay consecutive only if files are reused oldest first.
        Invariant.That(file.Generation < 0 ? file.File.Number == Counted : file.Generation == FirstLive);
        if (file.Generation < 0)
            Counted++;
        file.Renew(generations);
        generations++;
        free.Enqueue(file);
        freeBytes += file.Size;
    }

    /// <summary>Lets the ring take frames, when a start would miss its files.</summary>
    public void Open()
    {
        Invariant.That(!Exists && Counted >= Limits.JournalFilesMin);
        TakeFree();
    }

    /// <summary>Returns the file for a frame: the current one, or the next if that has no room.</summary>
    public JournalFile FileFor(int bytes, long nowMs)
    {
        if (bytes > RoomOf(current) && free.Count > 0)
            Advance(nowMs);
        return current!.File;
    }

    /// <summary>Returns the place of a frame in the current file.</summary>
    public FramePlace BeginFrame(int bytes, long nowMs)
    {
        // A crash can then tear the last frame only.
        Invariant.That(!isWriting);
        isWriting = true;
        current!.BeginFrame(bytes, nowMs);
        return new FramePlace(current.Generation, current.Position, frames);
    }

    /// <summary>Records the end of that write. If it has failed, the next frame takes the place and the number.</summary>
    public void EndFrame(int bytes, int roomBytes, bool isDurable)
    {
        Invariant.That(isWriting);
        isWriting = false;
        if (!isDurable)
            return;
        int before = current!.Size;
        current.EndFrame(bytes, roomBytes);
        totalBytes += current.Size - before;
        lastFrame = (current.Generation, current.Position);
        frames++;
    }

    /// <summary>Returns the files that a release is going to free; none if no file is full.</summary>
    public JournalFile[] BeginRelease(ReleaseScope scope, long nowMs)
    {
        Invariant.That(releasing == 0);
        if (scope == ReleaseScope.AllFiles && current is { UsedBytes: > 0 } && free.Count > 0)
            Advance(nowMs);
        releasing = full.Count;
        fullBytes = fullFileBytes = 0;
        return [.. full.Select(static each => each.File)];
    }

    /// <inheritdoc cref="JournalState.FreeReleasedFiles"/>
    public void FreeReleased()
    {
        full[..releasing].ForEach(unlabelled.Enqueue);
        full.RemoveRange(0, releasing);
        releasing = 0;
    }

    /// <summary>Forgets all files, which are about to be deleted. Later ones continue their generations.</summary>
    public void Clear()
    {
        Invariant.That(!isWriting);
        files.Clear();
        full.Clear();
        free.Clear();
        unlabelled.Clear();
        current = null;
        releasing = Counted = 0;
        totalBytes = fullBytes = fullFileBytes = freeBytes = 0;
    }

    private RingFile? OldestFresh
    {
        get
        {
            if (full.Count > releasing)
                return full[releasing];
            return current is { UsedBytes: > 0 } ? current : null;
        }
    }

    // However well its frames compress, a file holds no more records than the largest file of this ring could, so that a release of the
    // full files leaves room for the clients.
    private int RoomOf(RingFile? file) => file?.RoomWithin(Capacity / RingUsage.FileShare) ?? 0;

    private void Advance(long nowMs)
    {
        RingFile left = current!;
        left.Leave(nowMs);
        full.Add(left);
        fullBytes += Math.Max(left.Size, left.UsedBytes);
        fullFileBytes += left.Size;
        TakeFree();
        Invariant.That(!isWriting && current!.Generation == left.Generation + 1);
    }

    private void TakeFree()
    {
        current = free.Dequeue();
        freeBytes -= current.Size;
    }
}

/// <summary>Represents where a frame is written.</summary>
/// <param name="Generation">The generation of the file.</param>
/// <param name="Position">The position in the file.</param>
/// <param name="Number">The number of frames before it.</param>
internal readonly record struct FramePlace(long Generation, int Position, long Number);
