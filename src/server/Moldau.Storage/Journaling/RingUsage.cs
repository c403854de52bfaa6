namespace Moldau.Storage.Journaling;

/// <summary>Represents how far the ring is used, at one moment. Bytes are <i>fresh</i> while no release is about to free them.</summary>
internal readonly record struct RingUsage
{
    /// <summary>The share of the capacity that one file takes at most: an eighth.</summary>
    public const int FileShare = 8;

    /// <summary>Gets whether the ring takes frames.</summary>
    public bool Exists { get; init; }

    /// <summary>Gets the size up to which the ring grows.</summary>
    public long Capacity { get; init; }

    /// <summary>Gets the number of files.</summary>
    public int Files { get; init; }

    /// <summary>Gets the size of all files.</summary>
    public long TotalBytes { get; init; }

    /// <summary>Gets the size of the free files.</summary>
    public long FreeBytes { get; init; }

    /// <summary>
    /// Gets the room that is used, and that no release is about to free. A frame takes as much as it would without compression, so that the
    /// capacity bounds what a release has to flush and what a replay has to write.
    /// </summary>
    public long FreshBytes { get; init; }

    /// <summary>Gets what these frames take of the files, which is less if they are compressed.</summary>
    public long FreshFileBytes { get; init; }

    /// <summary>Gets the part of <see cref="FreshBytes"/> in full files.</summary>
    public long FullBytes { get; init; }

    /// <summary>Gets the age of the oldest frame of <see cref="FreshBytes"/>; null if there is none.</summary>
    public long? FreshAgeMs { get; init; }

    /// <summary>Gets the size of the largest frame that needs no file to be extended.</summary>
    public int FrameBytes { get; init; }

    /// <summary>Gets the number of logs with entries.</summary>
    public int Logs { get; init; }

    /// <summary>Gets the age of the running release, and the part of it that is done; null if none runs.</summary>
    public (long AgeMs, double Done)? Release { get; init; }

    /// <summary>Gets whether a file can replace the current one.</summary>
    public bool HasFreeFile => FreeBytes > 0;

    /// <summary>Gets the room for the records of clients between the beginnings of two releases: half of what is not reserved.</summary>
    public long RoomBytes => Capacity * 7 / 16;

    /// <summary>Gets the part of that room which they may use now. It grows with the release, so that they never wait for all of it.</summary>
    public long ClientRoomBytes => Release is { } running ? (long)(RoomBytes * (1 + running.Done) / 2) : RoomBytes;

    /// <summary>Gets the size of the file by which the ring would grow; 0 if it has reached its capacity.</summary>
    public int NextFileBytes
    {
        get
        {
            long wanted = Math.Min(Math.Clamp(TotalBytes, Limits.JournalFileBytesMin, Limits.JournalFileBytesMax), Capacity / FileShare);
            return TotalBytes + wanted > Capacity ? 0 : (int)wanted & -Limits.BlockBytes;
        }
    }
}
