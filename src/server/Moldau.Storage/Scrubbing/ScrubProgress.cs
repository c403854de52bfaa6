namespace Moldau.Storage.Scrubbing;

/// <summary>Describes the current pass of the scrubber over a log directory or, between passes, the last one.</summary>
/// <param name="Directory">The path of the directory.</param>
public sealed record ScrubProgress(string Directory)
{
    /// <summary>Gets the number of the pass; 0 before the first one.</summary>
    public long Pass { get; init; }

    /// <summary>Gets whether the pass is in progress. False if it has ended, scrubbing was turned off or the directory is offline.</summary>
    public bool IsRunning { get; init; }

    /// <summary>Gets the bytes of segments that the pass has read.</summary>
    public long BytesDone { get; init; }

    /// <summary>Gets the bytes of segments that the pass reads: an estimate until it has ended.</summary>
    public long BytesTotal { get; init; }

    /// <summary>Gets when the pass started; null before the first one.</summary>
    public DateTimeOffset? Started { get; init; }

    /// <summary>Gets when the last complete pass ended; null if there is none.</summary>
    public DateTimeOffset? Ended { get; init; }

    /// <summary>Gets the number of damaged ranges and files that the pass has met.</summary>
    public long Findings { get; init; }
}
