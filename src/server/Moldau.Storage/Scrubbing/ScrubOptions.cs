namespace Moldau.Storage.Scrubbing;

/// <summary>Specifies how often and how fast log directories are scrubbed. Immutable.</summary>
public sealed record ScrubOptions
{
    /// <summary>Gets <c>moldau.scrub.interval.ms</c>: the time between the starts of passes; 0 or less for requested passes only.</summary>
    public long IntervalMs { get; init; } = 86_400_000;

    /// <summary>Gets <c>moldau.scrub.bytes.per.second</c>: the rate for each directory.</summary>
    public long BytesPerSecond { get; init; } = 8 * 1024 * 1024;
}
