namespace Moldau.Storage.Journaling;

/// <summary>Specifies which files of the ring a release frees.</summary>
internal enum ReleaseScope
{
    /// <summary>No release begins.</summary>
    None,

    /// <summary>The full files.</summary>
    FullFiles,

    /// <summary>The full files, and the current one if a free file can replace it.</summary>
    AllFiles,
}

/// <summary>Specifies why a release is considered.</summary>
internal enum ReleaseOccasion
{
    /// <summary>A frame is about to be written, or time has passed.</summary>
    Routine,

    /// <summary>The recovery points were written, and a release has begun since they were written last.</summary>
    CheckpointAfterRelease,

    /// <summary>The recovery points were written, and the next ones would not advance without a release.</summary>
    Checkpoint,
}

/// <summary>Decides when a release begins (docs/design/durable-writes.md#the-ring).</summary>
internal static class ReleaseChoice
{
    /// <summary>Returns the files to release now.</summary>
    /// <param name="ring">The state of the ring.</param>
    /// <param name="occasion">The reason for asking.</param>
    /// <param name="canGrow">Whether the ring is going to get another file if it needs one.</param>
    public static ReleaseScope Decide(in RingUsage ring, ReleaseOccasion occasion, bool canGrow) =>
        (ring, occasion) switch
        {
            ({ Release: not null } or { FreshAgeMs: null }, _) => ReleaseScope.None,
            (_, ReleaseOccasion.Checkpoint) => ReleaseScope.AllFiles,
            (_, ReleaseOccasion.CheckpointAfterRelease) => ReleaseScope.None,
            ({ FreshAgeMs: >= Limits.JournalReleaseMsMax }, _) => ReleaseScope.AllFiles,
            _ when ring.FreshBytes >= ring.RoomBytes => ring.FullBytes > 0 ? ReleaseScope.FullFiles : ReleaseScope.AllFiles,
            _ when FillsOperations(ring) || (!ring.HasFreeFile && !canGrow) => ReleaseScope.FullFiles,
            _ => ReleaseScope.None,
        };

    // Whether the flush of each log has, on average, enough bytes for a full operation of the volume.
    private static bool FillsOperations(in RingUsage ring) =>
        ring.FreshAgeMs >= Limits.JournalReleaseMsMin
        && ring.FullBytes >= Math.Max(Limits.JournalFileBytesMax, (long)ring.Logs * Limits.OperationBytes);
}
