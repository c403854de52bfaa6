using System.Net;
using Moldau.Client.Admin;
using Moldau.Insight;

namespace Moldau.Operations.Permissions;

/// <summary>Decides to which clients a quota applies, as brokers do. Pure.</summary>
internal static class QuotaReach
{
    /// <summary>Returns whether an entity includes a client. A more specific quota may take precedence.</summary>
    public static bool Covers(IReadOnlyList<QuotaEntityPart> entity, ClientIdentity client) =>
        entity.All(part =>
            part.Type switch
            {
                QuotaEntityType.User => part.Name is null || part.Name == client.User,
                QuotaEntityType.ClientId => client.ClientId.Length > 0 && (part.Name is null || part.Name == client.ClientId),
                _ => part.Name is null
                    || (IPAddress.TryParse(part.Name, out IPAddress? address) ? $"{address}" : part.Name) == client.Address,
            }
        );

    /// <summary>Returns whether the quota of one entity applies instead of that of another to the clients that both cover.</summary>
    public static bool Precedes(IReadOnlyList<QuotaEntityPart> one, IReadOnlyList<QuotaEntityPart> other) =>
        RankOf(one).CompareTo(RankOf(other)) < 0;

    /// <summary>Returns why a name that is written as in an ACL limits nobody, and what to write; null if it looks right.</summary>
    public static string? ExplainSpelling(QuotaEntityPart part, QuotaNotation notation)
    {
        string option = part.Type switch
        {
            QuotaEntityType.User => "user",
            QuotaEntityType.ClientId => "client-id",
            _ => "ip",
        };
        string byDefault = notation switch
        {
            QuotaNotation.Options => $"--default-{option}",
            QuotaNotation.File => $"'{option}: {{default: true}}'",
            _ => QuotaText.Default,
        };
        string UserOf(string name) =>
            notation switch
            {
                QuotaNotation.Options => $"--user {name}",
                QuotaNotation.File => $"'user: {name}'",
                _ => $"'{name}'",
            };
        return part.Name?.Trim().Split(':', 2) switch
        {
            ["*"] or [_, "*"] => $"a quota takes '{part.Name}' literally. For everybody without a quota of their own, use {byDefault}",
            [var type, var name] when option == "user" && type.Equals("User", StringComparison.OrdinalIgnoreCase) && !name.Contains('*') =>
                $"unlike an ACL, a quota names a user without '{type}:'. Use {UserOf(name)}",
            [var type, _] when option == "user" && type.Equals("Role", StringComparison.OrdinalIgnoreCase) =>
                "roles have no quotas. Set one for each member",
            not null when part.Name.AsSpan().ContainsAny("*?") =>
                $"quotas have no patterns, and take '{part.Name}' literally. Set one for each name, or use {byDefault}",
            _ => null,
        };
    }

    private static (int, int, int) RankOf(IReadOnlyList<QuotaEntityPart> entity)
    {
        // A name comes before the default, and that before any.
        int Of(QuotaEntityType type) =>
            entity.FirstOrDefault(part => part.Type == type) is { } part
                ? part.Name is null
                    ? 1
                    : 0
                : 2;
        return (Of(QuotaEntityType.User), Of(QuotaEntityType.ClientId), Of(QuotaEntityType.Ip));
    }
}
