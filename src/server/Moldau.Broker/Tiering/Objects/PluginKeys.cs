using System.Globalization;
using Moldau.Configuration;
using Moldau.Tiering.Objects;

namespace Moldau.Broker.Tiering.Objects;

/// <summary>Reads the keys of Aiven's plugin once, with its ranges, and reports those that have no effect.</summary>
internal sealed class PluginKeys(IReadOnlyDictionary<string, string> keys)
{
    private const string Prefix = "rsm.config.";

    private readonly SortedSet<string> unread = new(keys.Keys, StringComparer.Ordinal);
    private readonly List<string> warnings = [];

    public SegmentObjectOptions Read()
    {
        RefuseWhatIsLacking();
        bool compresses = Flag("compression.enabled");
        var options = new SegmentObjectOptions
        {
            Compresses = compresses,
            SkipsCompressedSegments = Flag("compression.heuristic.enabled"),
            Noted = Fields("custom.metadata.fields.include"),
            KeyPrefix = Text("key.prefix"),
            UploadBytesPerSecond = Number("upload.rate.limit.bytes.per.second", 1 << 20, 1_000_000_000),
            CacheFolder = Text("fetch.chunk.cache.path") is { Length: > 0 } folder ? folder : null,
            CacheBytes = CacheSize("fetch.chunk.cache.size"),
            CacheTtl = Retention("fetch.chunk.cache.retention.ms"),
            ReadAheadBytes = Number("fetch.chunk.cache.prefetch.max.size", 0, int.MaxValue),
            IndexCacheBytes = CacheSize("fetch.indexes.cache.size"),
            IndexCacheTtl = Retention("fetch.indexes.cache.retention.ms"),
        };
        if (Number("chunk.size", 1, compresses ? ChunkIndex.CompressedChunkBytesMax : int.MaxValue / 2) is { } chunkBytes)
            options = options with { ChunkBytes = (int)chunkBytes };
        if (options.SkipsCompressedSegments && !compresses)
            throw Invalid("compression.heuristic.enabled", $"it needs {Prefix}compression.enabled=true");
        warnings.AddRange(unread.Select(static key => $"{Prefix}{key} has no effect: {WhyUnused(key)}"));
        return options with { Warnings = warnings };
    }

    /// <summary>Returns the time for which a cache keeps its content, where -1 is no limit.</summary>
    public static TimeSpan TimeOf(long ms) =>
        ms is -1 or >= TimeSpan.MillisecondsPerDay * 100_000 ? TimeSpan.MaxValue : TimeSpan.FromMilliseconds(ms);

    private static string WhyUnused(string key) =>
        key.Split('.') switch
        {
            ["fetch", "chunk", "cache", "class"] => "the cache is always on the disk",
            ["fetch", _, "cache", "thread", "pool", "size"] => "downloads need no threads",
            ["fetch", _, "cache", "get", "timeout", "ms"] => "a download goes on when its reader stops waiting",
            ["fetch", "manifest", "cache", ..] => $"manifests are cached with the indexes ({Prefix}fetch.indexes.cache.*)",
            ["encryption", ..] => "segments are not encrypted",
            ["metrics", ..] => "Moldau does not have the metrics of the plugin",
            ["iceberg" or "structure", ..] => "segments are stored in Kafka's format",
            ["key", "prefix", "mask"] => "messages show the prefix",
            _ => "Moldau does not know this key",
        };

    private void RefuseWhatIsLacking()
    {
        if (Flag("encryption.enabled"))
        {
            throw Invalid(
                "encryption.enabled",
                "Moldau can neither read nor write segments that the plugin encrypts. Keep a cluster that has such segments on Apache "
                    + "Kafka; for a new one, use the encryption of the object store"
            );
        }

        if (Text("segment.format") is { } format && !format.Equals("kafka", StringComparison.OrdinalIgnoreCase))
            throw Invalid("segment.format", "Moldau reads and writes segments only in the format kafka");
    }

    private string? Text(string key) => unread.Remove(key) ? keys[key].Trim() : null;

    private bool Flag(string key) =>
        Text(key) is { } text && (bool.TryParse(text, out bool value) ? value : throw Invalid(key, "expected true or false"));

    private long? Number(string key, long least, long most) =>
        Text(key) is not { } text ? null
        : long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long value)
        && value >= least
        && value <= most
            ? value
        : throw Invalid(key, $"expected a number from {least} to {most}");

    private long? CacheSize(string key)
    {
        long? size = Number(key, -1, long.MaxValue);
        if (size != -1)
            return size;
        warnings.Add($"{Prefix}{key}=-1 has no effect: every cache is bounded, and this one keeps its default size");
        return null;
    }

    private TimeSpan? Retention(string key) => Number(key, -1, long.MaxValue) is { } ms ? TimeOf(ms) : null;

    private NotedFields Fields(string key) =>
        (Text(key) ?? "")
            .Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
            .Select(name =>
                name switch
                {
                    "REMOTE_SIZE" => NotedFields.RemoteSize,
                    "OBJECT_PREFIX" => NotedFields.ObjectPrefix,
                    "OBJECT_KEY" => NotedFields.ObjectKey,
                    _ => throw Invalid(key, "expected some of REMOTE_SIZE, OBJECT_PREFIX and OBJECT_KEY"),
                }
            )
            .Aggregate(NotedFields.None, static (all, one) => all | one);

    private ConfigException Invalid(string key, string reason) => new(Prefix + key, keys[key], reason);
}
