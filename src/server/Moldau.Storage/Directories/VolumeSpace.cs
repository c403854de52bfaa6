using Moldau.Runtime.Files;

namespace Moldau.Storage.Directories;

/// <summary>
/// Tracks the free space of a log directory's volume: measured from time to time, and reduced by appends in between. A reserve is kept for
/// the node itself (metadata log, committed offsets, checkpoints, the next start) and is not available to the records of clients.
/// Thread-safe. An append takes no lock.
/// </summary>
internal sealed class VolumeSpace(IFileSystem files, string path)
{
    // Bytes that clients may still append, and the level at which the volume is measured again.
    private long room = long.MaxValue,
        measureBelow = long.MinValue,
        reserveBytes;
    private bool wasRefused;

    /// <summary>Gets whether space is so low that removed files are deleted at once and retention is applied without delay.</summary>
    public bool IsLow { get; private set; }

    /// <summary>Gets whether producers have at least as much space as the reserve.</summary>
    public bool HasAmpleRoom => HasAmpleRoomFor(0);

    /// <summary>Returns whether producers still have as much space as the reserve after a number of bytes was written.</summary>
    public bool HasAmpleRoomFor(int bytes) => Volatile.Read(ref room) - bytes >= reserveBytes;

    /// <summary>Gets whether a write was refused since the last measurement.</summary>
    public bool WasRefused => Volatile.Read(ref wasRefused);

    /// <summary>Gets the free bytes at the last measurement.</summary>
    public long FreeBytes { get; private set; } = long.MaxValue;

    /// <summary>Returns the bytes that are reserved on a volume of a size.</summary>
    public static long ReserveOf(long totalBytes) => Math.Min(totalBytes / Limits.ReserveShare, Limits.ReserveBytesMax);

    /// <summary>Returns whether a number of bytes may be written for a purpose.</summary>
    public bool HasRoomFor(long bytes, SpaceUse use = SpaceUse.Records) =>
        use switch
        {
            SpaceUse.Records => Volatile.Read(ref room) >= bytes,
            SpaceUse.OwnTopics => Volatile.Read(ref room) >= bytes - (reserveBytes / 2),
            _ => true,
        };

    /// <summary>Counts appended bytes. Returns whether the volume should be measured.</summary>
    public bool Consume(int bytes)
    {
        long left = Interlocked.Add(ref room, -bytes),
            due = Volatile.Read(ref measureBelow);
        return left < due && left + bytes >= due;
    }

    /// <summary>
    /// Records that a write or the records of a client were refused. Returns true for the first refusal since the last measurement.
    /// </summary>
    public bool NoteRefusal() => !Interlocked.Exchange(ref wasRefused, true);

    /// <summary>Measures the volume. If that fails, the volume counts as having space until a write fails.</summary>
    public void Measure()
    {
        Volatile.Write(ref wasRefused, false);
        try
        {
            long free = files.FreeBytes(path),
                reserve = ReserveOf(files.TotalBytes(path));
            FreeBytes = free;
            reserveBytes = reserve;
            IsLow = free < 4 * reserve;
            Volatile.Write(ref measureBelow, free - reserve - Math.Min(Math.Max(0, free - reserve) / 2, Limits.UnmeasuredBytesMax));
            Volatile.Write(ref room, free - reserve);
        }
        catch (IOException)
        {
            IsLow = false;
            Volatile.Write(ref room, long.MaxValue);
        }
    }
}

/// <summary>Specifies what space is needed for, which decides how much of the reserve may be used.</summary>
internal enum SpaceUse
{
    /// <summary>Records of clients, and their copies from other brokers: nothing of the reserve.</summary>
    Records,

    /// <summary>The topics of the coordinators, such as the committed offsets: half of the reserve.</summary>
    OwnTopics,

    /// <summary>The metadata log, without which the node ends: all of it.</summary>
    MetadataLog,
}
