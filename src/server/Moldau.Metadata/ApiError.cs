using Moldau.Protocol;
using Moldau.Security;

namespace Moldau.Metadata;

/// <summary>Represents an error code with its message, as responses carry them. The message is null where Kafka sends none.</summary>
public readonly record struct ApiError(ErrorCode Code, string? Message = null)
{
    /// <summary>
    /// Maximum length of a message: the protocol allows strings of 32,767 bytes, and some messages repeat parts of the request.
    /// </summary>
    private const int MessageLength = 10_000;

    /// <summary>Gets the message, truncated if it is too long for the protocol.</summary>
    public string? Message { get; init; } = Message is { Length: > MessageLength } ? $"{Message.AsSpan(0, MessageLength)}..." : Message;

    /// <summary>The absence of an error.</summary>
    public static readonly ApiError None = new(ErrorCode.None);

    /// <summary>Returns the error of a caller that lacks a permission, with the missing operation and the resource.</summary>
    /// <param name="code">The error code.</param>
    /// <param name="api">The API of the request.</param>
    /// <param name="name">The name of the resource; null if it is the cluster, or not to be told.</param>
    public static ApiError Refused(ErrorCode code, ApiKey api, string? name = null) => new(code, AccessErrors.MessageOf(code, api, name));

    /// <summary>Gets whether this is an error.</summary>
    public bool IsFailure => Code != ErrorCode.None;
}
