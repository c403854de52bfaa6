namespace Moldau.Protocol.Batches;

/// <summary>
/// Rules in which produce validation is stricter than Apache Kafka 4.4. docs/design/requests.md#batches gives the reasons.
/// </summary>
public enum StricterRule
{
    /// <summary>No such rule: Kafka refuses with the same error.</summary>
    None,

    /// <summary>Bytes after the batch that are not a batch. Kafka ignores them.</summary>
    StrayBytes,

    /// <summary>
    /// Offset deltas other than 0, 1, 2 and so on. Kafka stores them in uncompressed batches and fails in compressed ones.
    /// </summary>
    OffsetDeltas,

    /// <summary>Compressed records whose lengths do not match their content. Kafka stores some that no client can read.</summary>
    CompressedRecords,

    /// <summary>Reserved attribute bits. Kafka stores them.</summary>
    ReservedAttributes,

    /// <summary>A delete horizon, which only the log cleaner sets. Kafka stores it.</summary>
    DeleteHorizon,

    /// <summary>An unknown codec id. Kafka: UNKNOWN_SERVER_ERROR.</summary>
    CodecId,

    /// <summary>Compressed data that cannot be decompressed. Kafka: UNKNOWN_SERVER_ERROR.</summary>
    CompressedData,

    /// <summary>A batch length that overflows. Kafka: UNKNOWN_SERVER_ERROR.</summary>
    BatchLength,

    /// <summary>Decompressed records that exceed the limit. Kafka has no limit.</summary>
    DecompressedSize,
}

/// <summary>Extension methods for <see cref="StricterRule"/>.</summary>
public static class StricterRuleExtensions
{
    /// <summary>Returns whether Apache Kafka may answer with this error code if the rule refuses a batch. Used by golden tests.</summary>
    public static bool KafkaMayAnswer(this StricterRule rule, ErrorCode kafka) =>
        rule switch
        {
            StricterRule.None => false,
            StricterRule.OffsetDeltas => kafka is ErrorCode.None or ErrorCode.UnknownServerError,
            StricterRule.CodecId or StricterRule.CompressedData or StricterRule.BatchLength => kafka is ErrorCode.UnknownServerError,
            _ => kafka is ErrorCode.None,
        };
}
