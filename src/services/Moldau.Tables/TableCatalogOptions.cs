namespace Moldau.Tables;

/// <summary>Represents an Iceberg REST catalog, with at most one way to log in: a token, OAuth or SigV4.</summary>
public sealed class TableCatalogOptions
{
    /// <summary>Gets the address, without <c>/v1</c>.</summary>
    public required Uri Uri { get; init; }

    /// <summary>Gets the warehouse that the catalog is asked for.</summary>
    public string? Warehouse { get; init; }

    /// <summary>Gets the prefix of the catalog's paths, unless its configuration overrides it.</summary>
    public string? Prefix { get; init; }

    /// <summary>Gets the namespaces in which tables may be written, with dots between their levels; empty for all.</summary>
    public IReadOnlyList<string> Namespaces { get; init; } = [];

    /// <summary>Gets the folder below which new tables get <c>NAMESPACE/TABLE</c>; null if the catalog chooses.</summary>
    public string? Location { get; init; }

    /// <summary>Gets a bearer token.</summary>
    public string? Token { get; init; }

    /// <summary>Gets the credentials of an OAuth client, as <c>ID:SECRET</c>.</summary>
    public string? Credential { get; init; }

    /// <summary>Gets where the OAuth client gets tokens; by default <c>v1/oauth/tokens</c> of the catalog.</summary>
    public Uri? TokenUri { get; init; }

    /// <summary>Gets the scope of the OAuth client; by default <c>catalog</c>.</summary>
    public string? Scope { get; init; }

    /// <summary>Gets the region for which requests are signed with SigV4; null for no signature.</summary>
    public string? SigningRegion { get; init; }

    /// <summary>Gets the service for which they are signed, such as <c>glue</c>; by default <c>execute-api</c>.</summary>
    public string? SigningName { get; init; }

    /// <summary>Gets the id of the signing key; null for the default chain of the AWS SDK, which includes IAM roles.</summary>
    public string? AccessKeyId { get; init; }

    /// <summary>Gets the secret of <see cref="AccessKeyId"/>.</summary>
    public string? SecretAccessKey { get; init; }

    /// <summary>Gets the session token of <see cref="AccessKeyId"/>, if that is temporary.</summary>
    public string? SessionToken { get; init; }

    internal HttpMessageHandler? Handler { get; init; }
}
