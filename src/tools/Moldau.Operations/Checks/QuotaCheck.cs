using Moldau.Client.Admin;
using Moldau.Insight;
using Moldau.Operations.Insight;
using Moldau.Operations.Permissions;

namespace Moldau.Operations.Checks;

/// <summary>Tells whom a quota is going to limit.</summary>
internal static class QuotaCheck
{
    /// <summary>Warns before quotas of an entity get other limits; null removes one.</summary>
    public static async Task BeforeChangeAsync(
        ChangeCheck check,
        IReadOnlyList<QuotaEntityPart> entity,
        IReadOnlyDictionary<string, double?> limits,
        QuotaNotation notation
    )
    {
        ILookup<bool, string> isSet = limits.ToLookup(static each => each.Value is not null, static each => each.Key);
        if (isSet.Contains(true))
            await NameLimitedAsync(check, entity, isSet[true], notation);
        if (!isSet.Contains(false))
            return;
        await check.RunAsync("whether the quota exists", async () =>
        {
            foreach (
                string key in isSet[false].Except((await check.Cluster.Admin.Quotas.DescribeAsync(entity, check.Cluster.Cancellation)).Keys)
            )
                WarnOfAbsence(check, entity, key);
        });
    }

    /// <summary>Warns before a quota in a file is set. That of a user who is created with it cannot limit anybody yet.</summary>
    public static Task OfFileAsync(
        ChangeCheck check,
        IReadOnlyList<QuotaEntityPart> entity,
        IEnumerable<string> keys,
        IReadOnlySet<string> newUsers
    ) =>
        entity is [{ Type: QuotaEntityType.User, Name: { } user }] && newUsers.Contains(user)
            ? Task.CompletedTask
            : NameLimitedAsync(check, entity, keys, QuotaNotation.File);

    // Warns if the quotas limit nobody, or not those that may be meant.
    private static async Task NameLimitedAsync(
        ChangeCheck check,
        IReadOnlyList<QuotaEntityPart> entity,
        IEnumerable<string> keys,
        QuotaNotation notation
    )
    {
        ClientActivity[]? known = null;
        await check.RunAsync(LiveClients.Question, async () => known = await LiveClients.ReadAsync(check));
        ClientActivity[] covered = [.. known?.Where(each => QuotaReach.Covers(entity, each.Identity)) ?? []];
        if (entity is [{ Type: QuotaEntityType.ClientId, Name: { } id }] && DefaultClientIds.Contains(id))
            check.Warn(
                $"'{id}' is a default client id, so all applications that set none share this quota. {(notation == QuotaNotation.Options ? "--user" : "A user")} narrows it"
            );
        if (covered.Length > 0)
            await check.RunAsync("which quotas take precedence", () => NameAsync(check, entity, keys, covered));
        else if (entity.Select(part => QuotaReach.ExplainSpelling(part, notation)).OfType<string>().FirstOrDefault() is { } spelling)
            check.Warn($"this quota limits nobody: {spelling}");
        else if (known is not null && entity.Any(static part => part.Name is not null))
            check.Warn(
                $"this quota limits nobody so far: the brokers have seen no client with the {QuotaText.Of(entity)} in the last hour"
            );
    }

    /// <summary>Warns that a quota that is to be removed does not exist.</summary>
    public static void WarnOfAbsence(ChangeCheck check, IReadOnlyList<QuotaEntityPart> entity, string key = "quota") =>
        check.Warn($"there is no {key} of {QuotaText.Of(entity)}, so nothing changes. 'moldau quota list' shows the quotas");

    private static async Task NameAsync(
        ChangeCheck check,
        IReadOnlyList<QuotaEntityPart> entity,
        IEnumerable<string> keys,
        ClientActivity[] covered
    )
    {
        IReadOnlyList<ClientQuota> quotas = await check.Cluster.Admin.Quotas.ListAsync(check.Cluster.Cancellation);
        foreach (string key in keys)
        {
            ClientQuota[] prior = [.. quotas.Where(each => each.Values.ContainsKey(key) && QuotaReach.Precedes(each.Entity, entity))];
            ILookup<bool, ClientActivity> isExempt = covered.ToLookup(client =>
                Array.Exists(prior, each => QuotaReach.Covers(each.Entity, client.Identity))
            );
            if (isExempt.Contains(false))
                check.Note($"{key} applies to {LiveClients.List(isExempt[false])}");
            if (isExempt.Contains(true))
                check.Warn($"a more specific {key} applies to {LiveClients.List(isExempt[true])}. 'moldau quota list' shows it");
        }
    }
}
