namespace Moldau.Protocol.Compression;

/// <summary>
/// Compression levels of the configuration keys <c>compression.gzip.level</c>, <c>compression.lz4.level</c> and
/// <c>compression.zstd.level</c> (KIP-390).
/// </summary>
public static class CompressionLevels
{
    /// <summary>The default of zlib, which is its level 6.</summary>
    public const int GzipDefault = -1;

    /// <summary>Kafka's default. It selects the fast compressor; every other level selects the high compressor.</summary>
    public const int Lz4Default = 9;

    /// <summary>The default of zstd.</summary>
    public const int ZstdDefault = 3;

    /// <summary>Returns the default level of a codec; 0 for codecs without levels.</summary>
    public static int Default(CompressionType type) =>
        type switch
        {
            CompressionType.Gzip => GzipDefault,
            CompressionType.Lz4 => Lz4Default,
            CompressionType.Zstd => ZstdDefault,
            _ => 0,
        };

    /// <summary>
    /// Returns whether a codec supports a level: gzip -1 and 1 to 9, lz4 1 to 17, zstd -131072 to 22. Codecs without levels accept any.
    /// </summary>
    public static bool IsValid(CompressionType type, int level) =>
        type switch
        {
            CompressionType.Gzip => level is -1 or (>= 1 and <= 9),
            CompressionType.Lz4 => level is >= 1 and <= 17,
            CompressionType.Zstd => level is >= -131072 and <= 22,
            _ => true,
        };
}
