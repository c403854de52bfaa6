using Moldau.Broker.Configuration;
using Moldau.Configuration;
using Moldau.Metadata.Configuration;

namespace Moldau.Broker.Tiering.Objects;

/// <summary>Contains the settings of Aiven's plugin (<c>rsm.config.*</c>), other than those of the store.</summary>
internal sealed record SegmentObjectOptions
{
    /// <summary>Gets the size of the chunks of a log.</summary>
    public int ChunkBytes { get; init; } = 4 << 20;

    /// <summary>Gets whether chunks are compressed.</summary>
    public bool Compresses { get; init; }

    /// <summary>Gets whether a segment is not compressed again if its first batch is compressed.</summary>
    public bool SkipsCompressedSegments { get; init; }

    /// <summary>Gets what is noted in the custom metadata of a segment.</summary>
    public NotedFields Noted { get; init; }

    /// <summary>
    /// Gets the <c>key.prefix</c> of the store, for OBJECT_PREFIX. If it is null, that field is neither written nor used.
    /// </summary>
    public string? KeyPrefix { get; init; }

    /// <summary>Gets the limit of all uploads of the node together; null if there is none.</summary>
    public long? UploadBytesPerSecond { get; init; }

    /// <summary>Gets the folder of the cache; null if it is not set.</summary>
    public string? CacheFolder { get; init; }

    /// <summary>Gets the size of the cache; null if it is not set.</summary>
    public long? CacheBytes { get; init; }

    /// <summary>Gets how long unused records stay in the cache; null if it is not set.</summary>
    public TimeSpan? CacheTtl { get; init; }

    /// <summary>Gets how far downloads run ahead of a reader; null if it is not set.</summary>
    public long? ReadAheadBytes { get; init; }

    /// <summary>Gets the memory for manifests and indexes; null if it is not set.</summary>
    public long? IndexCacheBytes { get; init; }

    /// <summary>Gets how long unused manifests and indexes stay in memory; null if it is not set.</summary>
    public TimeSpan? IndexCacheTtl { get; init; }

    /// <summary>Gets a line for each key that has no effect, or another one than with the plugin.</summary>
    public IReadOnlyList<string> Warnings { get; init; } = [];

    /// <summary>Reads the keys, which are given without <c>rsm.config.</c>.</summary>
    /// <exception cref="ConfigException">A value is not valid, or needs what Moldau lacks.</exception>
    public static SegmentObjectOptions Read(IReadOnlyDictionary<string, string> keys) => new PluginKeys(keys).Read();

    /// <summary>Reads the keys from the configuration of a node.</summary>
    /// <exception cref="ConfigException">A value is not valid, or needs what Moldau lacks.</exception>
    public static SegmentObjectOptions From(ConfigValues values) =>
        Read(
            StoreOptions.PluginKeys(values).Where(static each => !each.Key.StartsWith("storage.", StringComparison.Ordinal)).ToDictionary()
        );
}

/// <summary>Specifies the fields of custom metadata.</summary>
[Flags]
internal enum NotedFields
{
    None = 0,
    RemoteSize = 1,
    ObjectPrefix = 2,
    ObjectKey = 4,
}
