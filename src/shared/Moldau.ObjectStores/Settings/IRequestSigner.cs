namespace Moldau.ObjectStores;

/// <summary>Signs HTTP requests with the credentials of a cloud's SDK, which it refreshes before they expire. Thread-safe.</summary>
public interface IRequestSigner
{
    /// <summary>Adds the headers of a signature to a request.</summary>
    /// <exception cref="ObjectStoreException">No credentials can be had.</exception>
    Task SignAsync(HttpRequestMessage request, byte[] body, CancellationToken cancellation);
}

/// <summary>Represents the scope and the credentials of AWS Signature Version 4.</summary>
/// <remarks>A class and not a record, whose text would show the secrets.</remarks>
public sealed class SigningOptions
{
    /// <summary>Gets the region.</summary>
    public required string Region { get; init; }

    /// <summary>Gets the name of the service, such as <c>glue</c>.</summary>
    public required string Service { get; init; }

    /// <summary>Gets the id of the key; null for the SDK's default chain, which includes IAM roles.</summary>
    public string? AccessKeyId { get; init; }

    /// <summary>Gets the secret of the key.</summary>
    public string? SecretAccessKey { get; init; }

    /// <summary>Gets the session token of a temporary key.</summary>
    public string? SessionToken { get; init; }
}
