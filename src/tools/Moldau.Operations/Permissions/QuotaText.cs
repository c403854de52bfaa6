using Moldau.Client.Admin;
using Moldau.Operations.Formats;

namespace Moldau.Operations.Permissions;

/// <summary>Parses and prints quotas.</summary>
internal static class QuotaText
{
    /// <summary>The text for the default of a type, as Kafka's tools show it.</summary>
    public const string Default = "<default>";

    private const string ByteRate = "_byte_rate";

    /// <summary>Returns the part of an entity for a name as lists show it, which is <see cref="Default"/> for the default.</summary>
    public static QuotaEntityPart PartOf(QuotaEntityType type, string? name) => new(type, name?.Trim() == Default ? null : name);

    /// <summary>Parses the limit of a quota; null for <c>none</c>. Bytes may have a unit, as 10M.</summary>
    public static double? Limit(string key, string text)
    {
        if (text.Trim().Equals("none", StringComparison.OrdinalIgnoreCase))
            return null;
        if (key.EndsWith(ByteRate, StringComparison.Ordinal) && ByteSize.TryParse(text, out long bytes))
            return bytes;
        return Numbers.TryParse(text, out double limit)
            ? limit
            : throw new UsageException(
                Numbers.ExplainSeparators(text) is { } problem ? $"{key}={text} {problem}" : $"{key}={text}: expected a number"
            );
    }

    /// <summary>Returns quotas as a table.</summary>
    public static Listing Table(IReadOnlyList<ClientQuota> quotas)
    {
        var listing = new Listing(
            new("User", "user"),
            new("Client id", "clientId"),
            new("IP address", "ip"),
            new("Quota", "quota"),
            new("Limit", "limit", IsNumber: true)
        );
        foreach (ClientQuota quota in quotas.OrderBy(static quota => Of(quota.Entity), StringComparer.Ordinal))
        {
            foreach ((string key, double limit) in quota.Values.OrderBy(static value => value.Key, StringComparer.Ordinal))
            {
                listing.Add(
                    NameIn(quota, QuotaEntityType.User),
                    NameIn(quota, QuotaEntityType.ClientId),
                    NameIn(quota, QuotaEntityType.Ip),
                    key,
                    limit
                );
            }
        }

        return listing;
    }

    /// <summary>Returns an entity as text.</summary>
    public static string Of(IReadOnlyList<QuotaEntityPart> entity) =>
        string.Join(", ", entity.Select(static part => $"{NameOf(part.Type)} {part.Name ?? Default}"));

    private static string NameOf(QuotaEntityType type) =>
        type switch
        {
            QuotaEntityType.User => "user",
            QuotaEntityType.ClientId => "client id",
            _ => "IP address",
        };

    /// <summary>Returns the name that a quota has for a type; null if it does not depend on that type.</summary>
    public static string? NameIn(ClientQuota quota, QuotaEntityType type) =>
        quota.Entity.FirstOrDefault(part => part.Type == type) is { } part ? part.Name ?? Default : null;
}
