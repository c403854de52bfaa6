using Moldau.Protocol;

namespace Moldau.Client.Schemas;

/// <summary>The exception for requests that a schema registry has refused, or that could not reach one.</summary>
public sealed class SchemaRegistryException : KafkaException
{
    internal SchemaRegistryException(int? status, int registryCode, string message, Exception? inner = null)
        : base(status is null ? ErrorCode.NetworkException : ErrorCode.UnknownServerError, message, inner)
    {
        Status = status;
        RegistryCode = registryCode;
    }

    /// <summary>Gets the HTTP status; null if there was no response.</summary>
    public int? Status { get; }

    /// <summary>Gets the error code of the registry, such as 40403 for a schema that does not exist; 0 if there is none.</summary>
    public int RegistryCode { get; }

    /// <inheritdoc/>
    public override bool IsRetriable => IsBehind || Status is null or 408 or 429 or >= 500;

    /// <summary>Gets whether the registry does not know an id that it has returned itself.</summary>
    internal bool IsBehind { get; init; }

    // Only an id that the registry does not know is the fault of a record (40403). A refused login or a wrong address is not.
    internal override KafkaException? AsFailureOfService(string place) =>
        Status == 404 && RegistryCode > Status && !IsBehind
            ? null
            : new SchemaRegistryException(Status, RegistryCode, $"{place}: {Message}", this) { IsBehind = IsBehind };
}
