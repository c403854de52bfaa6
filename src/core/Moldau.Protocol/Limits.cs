namespace Moldau.Protocol;

/// <summary>Limits of everything in this project that can grow.</summary>
public static class Limits
{
    /// <summary>
    /// Maximum length of a string on the wire in bytes. It is the limit of the int16 length, which Kafka applies to the compact form too.
    /// </summary>
    public const int StringBytes = short.MaxValue;

    /// <summary>
    /// Maximum number of slots of a <see cref="StringCache"/> (8 KiB). At this size a new string replaces the one in its slot. A power of
    /// two.
    /// </summary>
    public const int StringCacheSlots = 1024;

    /// <summary>Initial number of slots of a <see cref="StringCache"/>. An idle connection holds 152 bytes for it.</summary>
    public const int StringCacheFirstSlots = 16;

    /// <summary>
    /// Growth factor of a <see cref="StringCache"/> when two strings share a slot. The maximum number of slots is the initial number times
    /// a power of this factor.
    /// </summary>
    public const int StringCacheGrowth = 4;

    /// <summary>Longer strings are not cached. Topic names have at most 249 characters.</summary>
    public const int StringCacheBytes = 256;

    /// <summary>
    /// Maximum number of array elements kept for reuse when an array is cleared. Further elements are left to the garbage collector.
    /// </summary>
    public const int RecycledElements = 32_768;

    /// <summary>Initial buffer size of a writer.</summary>
    public const int WriterBytes = 512;

    /// <summary>A writer with a larger buffer returns it to the pool when it is reset.</summary>
    public const int RetainedWriterBytes = 1 << 20;

    /// <summary>Maximum number of failed golden cases described in a report. Further failures are only counted.</summary>
    public const int DescribedFaults = 20;

    /// <summary>
    /// Maximum decompressed size of one batch, unless the caller sets another limit. 128 MiB is more than a hundred times the default
    /// <c>max.message.bytes</c>.
    /// A batch that exceeds it is refused as a possible decompression bomb.
    /// </summary>
    public const int DecompressedBatchBytes = 128 * 1024 * 1024;

    /// <summary>
    /// Maximum size of a batch built by <see cref="Batches.RecordBatchBuilder"/>. An array must hold it, with room for the log overhead.
    /// </summary>
    public const int BuiltBatchBytes = 1024 * 1024 * 1024;

    /// <summary>
    /// Maximum number of record errors reported for one refused batch. A producer fails the other records of the batch too.
    /// </summary>
    public const int RecordErrors = 4096;

    /// <summary>
    /// Maximum number of idle compression contexts kept for reuse, per codec and direction. A zstd context takes 100 KB to some MB.
    /// </summary>
    public const int IdleCodecContexts = 8;
}
