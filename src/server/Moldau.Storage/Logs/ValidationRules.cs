using Moldau.Protocol.Batches;
using Moldau.Protocol.Compression;

namespace Moldau.Storage.Logs;

/// <summary>Contains the validation options that follow from the configuration of a log, computed once per configuration.</summary>
internal sealed class ValidationRules(LogConfig config)
{
    public LogConfig Config { get; } = config;

    public ProduceValidationOptions Options { get; } = Of(config);

    private static ProduceValidationOptions Of(LogConfig config)
    {
        _ = CompressionNames.TryParse(config.CompressionType, out CompressionType? compression);
        return new ProduceValidationOptions
        {
            Compression = compression,
            CompressionLevel = compression switch
            {
                CompressionType.Gzip => config.GzipLevel,
                CompressionType.Lz4 => config.Lz4Level,
                CompressionType.Zstd => config.ZstdLevel,
                _ => null,
            },
            TimestampType = config.LogAppendTime ? TimestampType.LogAppendTime : TimestampType.CreateTime,
            TimestampBeforeMaxMs = config.TimestampBeforeMaxMs,
            TimestampAfterMaxMs = config.TimestampAfterMaxMs,
            MaxMessageBytes = config.MaxMessageBytes,
            KeysRequired = config.Compact,
            DecompressedBytesMax = Math.Min(config.MaxDecompressedMessageBytes, Moldau.Protocol.Limits.DecompressedBatchBytes),
        };
    }
}
