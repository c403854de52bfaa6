namespace Moldau.Insight;

/// <summary>Represents the current pass of the scrubber over a log directory or, between passes, the last one.</summary>
/// <param name="Directory">The path of the directory.</param>
public sealed record DirectoryPass(string Directory)
{
    /// <summary>Gets or sets the number of the pass; 0 before the first one.</summary>
    public long Number { get; set; }

    /// <summary>Gets or sets whether the pass is in progress.</summary>
    public bool IsRunning { get; set; }

    /// <summary>Gets or sets whether the directory has failed, so that it is not scrubbed.</summary>
    public bool IsOffline { get; set; }

    /// <summary>Gets or sets the bytes of segments that the pass has read.</summary>
    public long BytesDone { get; set; }

    /// <summary>Gets or sets the bytes of segments that the pass reads: an estimate until it has ended.</summary>
    public long BytesTotal { get; set; }

    /// <summary>Gets or sets when the pass started, in milliseconds since 1970; null before the first one.</summary>
    public long? StartedMs { get; set; }

    /// <summary>Gets or sets when the last complete pass ended; null if there is none.</summary>
    public long? EndedMs { get; set; }
}
