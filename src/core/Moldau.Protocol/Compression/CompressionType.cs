namespace Moldau.Protocol.Compression;

/// <summary>Compression codecs of record batches: bits 0 to 2 of the batch attributes.</summary>
public enum CompressionType : byte
{
    /// <summary>Not compressed.</summary>
    None = 0,

    /// <summary>RFC 1952.</summary>
    Gzip = 1,

    /// <summary>Snappy blocks in xerial framing.</summary>
    Snappy = 2,

    /// <summary>LZ4 frame format 1.5.1, independent blocks (KIP-57).</summary>
    Lz4 = 3,

    /// <summary>RFC 8878. Only in batches with magic 2 (KIP-110).</summary>
    Zstd = 4,
}

/// <summary>Names of compression codecs in configuration keys and tools.</summary>
public static class CompressionNames
{
    /// <summary>Returns the name in a producer's <c>compression.type</c>: none, gzip, snappy, lz4, zstd.</summary>
    public static string KafkaName(this CompressionType type) =>
        type switch
        {
            CompressionType.None => "none",
            CompressionType.Gzip => "gzip",
            CompressionType.Snappy => "snappy",
            CompressionType.Lz4 => "lz4",
            CompressionType.Zstd => "zstd",
            _ => ((byte)type).ToString(),
        };

    /// <summary>
    /// Parses a value of <c>compression.type</c>. A topic's <c>producer</c>, which keeps the codec of the producer, gives null; its
    /// <c>uncompressed</c> gives <see cref="CompressionType.None"/>. Returns false for an unknown name.
    /// </summary>
    public static bool TryParse(string name, out CompressionType? type)
    {
        type = name switch
        {
            "none" or "uncompressed" => CompressionType.None,
            "gzip" => CompressionType.Gzip,
            "snappy" => CompressionType.Snappy,
            "lz4" => CompressionType.Lz4,
            "zstd" => CompressionType.Zstd,
            _ => null,
        };
        return type is not null || name == "producer";
    }
}
