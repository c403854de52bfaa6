namespace Moldau.Security.Quotas;

/// <summary>
/// The limits of one quota for users, client ids and both, with their defaults. The most specific limit applies to a client. Immutable.
/// </summary>
public sealed class QuotaLimits
{
    /// <summary>The name of the default of a type. No user or client id of a quota is empty.</summary>
    public const string Default = "";

    /// <summary>No limits.</summary>
    public static readonly QuotaLimits None = new([]);

    private readonly Dictionary<QuotaClient, double> limits;

    /// <summary>Initializes the limits.</summary>
    /// <param name="limits">The limits by entity, where null stands for any user or client id, and <see cref="Default"/> for those without
    /// a limit of their own.</param>
    public QuotaLimits(IEnumerable<KeyValuePair<QuotaClient, double>> limits) => this.limits = new Dictionary<QuotaClient, double>(limits);

    /// <summary>Gets whether there are no limits.</summary>
    public bool IsEmpty => limits.Count == 0;

    /// <summary>Returns the limit of a client; null if it has none.</summary>
    /// <param name="user">The name of the user.</param>
    /// <param name="clientId">The client id; empty if the client has sent none. Limits of client ids do not apply then, as in
    /// Kafka.</param>
    public ClientLimit? Find(string user, string clientId)
    {
        QuotaClient both = new(user, clientId),
            userOnly = new(user, null);
        bool hasId = clientId.Length > 0;
        if (hasId && (Of(user, clientId) ?? Of(user, Default)) is { } ofUserAndId)
            return new ClientLimit(both, ofUserAndId);
        if (Of(user, null) is { } ofUser)
            return new ClientLimit(userOnly, ofUser);
        if (hasId && (Of(Default, clientId) ?? Of(Default, Default)) is { } ofId)
            return new ClientLimit(both, ofId);
        if (Of(Default, null) is { } ofUsers)
            return new ClientLimit(userOnly, ofUsers);
        return hasId && (Of(null, clientId) ?? Of(null, Default)) is { } ofClients
            ? new ClientLimit(new QuotaClient(null, clientId), ofClients)
            : null;
    }

    private double? Of(string? user, string? clientId) =>
        limits.TryGetValue(new QuotaClient(user, clientId), out double limit) ? limit : null;
}
