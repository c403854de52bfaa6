namespace Moldau.Metadata;

/// <summary>
/// The exception that is thrown when a metadata record does not fit the state before it or is not supported. The node cannot continue with
/// its metadata.
/// </summary>
public class MetadataReplayException(string message) : Exception(message);

/// <summary>The exception that is thrown for a record type that this version does not know. A newer version has written it.</summary>
public sealed class UnknownMetadataRecordException(string recordName)
    : MetadataReplayException(
        $"cannot replay {recordName}: not a metadata record of this version (level {Features.MetadataVersion.Latest} and below)"
    )
{
    /// <summary>Gets the name of the record type.</summary>
    public string RecordName { get; } = recordName;
}

/// <summary>
/// The exception that is thrown for a feature level that this version does not support. The cluster has been upgraded further.
/// </summary>
public sealed class UnsupportedFeatureLevelException(string feature, short level, string supported)
    : MetadataReplayException($"feature {feature} is at level {level}, and this node supports {supported}")
{
    /// <summary>Gets the name of the feature.</summary>
    public string Feature { get; } = feature;

    /// <summary>Gets the unsupported level.</summary>
    public short Level { get; } = level;
}

/// <summary>
/// The exception that is thrown for a request that would create more records than <see cref="Limits.RecordsPerOperation"/>. The error code
/// is POLICY_VIOLATION.
/// </summary>
public sealed class OperationTooLargeException(int records)
    : Exception($"{Reason} It takes {records} records of the metadata log, and {Limits.RecordsPerOperation} are allowed.")
{
    /// <summary>Kafka's message.</summary>
    internal const string Reason = "Unable to perform excessively large batch operation.";

    /// <summary>The error for each item of the request.</summary>
    internal static readonly ApiError Error = new(Protocol.ErrorCode.PolicyViolation, Reason);
}
