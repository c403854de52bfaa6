namespace Moldau.Security.Quotas;

/// <summary>Identifies the clients that are measured together: those of a user, those with a client id, or those with both.</summary>
/// <param name="User">The name of the user; null if the quota is one of client ids.</param>
/// <param name="ClientId">The client id; null if the quota is one of users.</param>
public readonly record struct QuotaClient(string? User, string? ClientId);

/// <summary>Represents the quota that applies to a client.</summary>
/// <param name="Client">The clients that share it.</param>
/// <param name="Limit">The limit.</param>
public readonly record struct ClientLimit(QuotaClient Client, double Limit);
