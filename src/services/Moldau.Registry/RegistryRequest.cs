namespace Moldau.Registry;

/// <summary>Represents a request of the REST API.</summary>
/// <param name="Method">The method, such as <c>GET</c>.</param>
/// <param name="Target">The path with its query, as in the first line of the HTTP request.</param>
/// <param name="Body">The body; empty if there is none.</param>
public sealed record RegistryRequest(string Method, string Target, string Body = "");

/// <summary>Represents the response to a request.</summary>
/// <param name="Status">The HTTP status.</param>
/// <param name="Body">The body, which is JSON.</param>
public sealed record RegistryResponse(int Status, string Body);

/// <summary>Represents what follows from a request.</summary>
/// <param name="Records">The records to write, in this order, before the response is sent. They are replayed like all others.</param>
/// <param name="Response">The response.</param>
public sealed record RegistryResult(IReadOnlyList<RegistryRecord> Records, RegistryResponse Response);
