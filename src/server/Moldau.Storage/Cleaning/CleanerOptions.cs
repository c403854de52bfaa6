using Moldau.Storage.Cleaning;

namespace Moldau.Storage;

/// <summary>Specifies how a node cleans compacted logs: Kafka's <c>log.cleaner.*</c> keys with Kafka's defaults. Immutable.</summary>
public sealed record CleanerOptions
{
    /// <summary>Gets <c>log.cleaner.enable</c>.</summary>
    public bool Enabled { get; init; } = true;

    /// <summary>Gets <c>log.cleaner.threads</c>, the number of logs cleaned concurrently.</summary>
    public int Threads { get; init; } = 1;

    /// <summary>Gets <c>log.cleaner.backoff.ms</c>, the pause when no log has to be cleaned.</summary>
    public long BackoffMs { get; init; } = 15_000;

    /// <summary>
    /// Gets <c>log.cleaner.dedupe.buffer.size</c>, the memory for the key maps of all threads. Allocated as needed, within the memory budget.
    /// </summary>
    public long DedupeBufferBytes { get; init; } = 128L * 1024 * 1024;

    /// <summary>Gets <c>log.cleaner.io.buffer.load.factor</c>, the maximum load of a key map, 0 to 1.</summary>
    public double DedupeBufferLoadFactor { get; init; } = 0.9;

    /// <summary>
    /// Gets <c>log.cleaner.io.buffer.size</c>, the read and write buffers of all threads. Larger batches take more temporarily.
    /// </summary>
    public int IoBufferBytes { get; init; } = 512 * 1024;

    /// <summary>Gets <c>log.cleaner.io.max.bytes.per.second</c>, the bytes read and written per second by all threads.</summary>
    public double IoBytesPerSecondMax { get; init; } = double.MaxValue;

    /// <summary>Gets the capacity of cleaned segments. Tests reduce it, since they cannot write 2 GiB.</summary>
    internal SegmentCapacity SegmentCapacity { get; init; } = SegmentCapacity.Whole;
}
