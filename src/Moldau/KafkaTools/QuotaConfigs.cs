using System.Text.RegularExpressions;
using Moldau.Client.Admin;
using Moldau.Protocol;
using Moldau.Security.Sasl.Scram;

namespace Moldau.KafkaTools;

/// <summary>Implements <c>kafka-configs</c> for users, clients and IP addresses, which have quotas and SCRAM credentials.</summary>
internal sealed class QuotaConfigs(ToolCluster cluster, ConfigEntity[] entities)
{
    public async Task DescribeAsync()
    {
        IEnumerable<ClientQuota> quotas = (await cluster.Admin.Quotas.ListAsync(TypeOf(entities[0]))).Where(IsSelected);
        foreach (ClientQuota quota in HashOrder.Of(quotas, HashOf, isPresized: true))
        {
            IEnumerable<string> values = HashOrder
                .Of(quota.Values.Keys, HashOrder.Hash, isPresized: true)
                .Select(key => $"{key}={JavaText.Floating(quota.Values[key])}");
            Console.WriteLine($"Quota configs for {string.Join(", ", quota.Entity.Select(Describe))} are {string.Join(", ", values)}");
        }

        if (entities is not [{ Type: "users", Name: not "" and var name }])
            return;
        foreach (
            IGrouping<string, ScramUser> user in (await cluster.Admin.ScramUsers.ListAsync())
                .Where(each => name is null || each.User == name)
                .GroupBy(static each => each.User)
        )
        {
            string credentials = string.Join(", ", user.Select(static each => $"{each.Mechanism}=iterations={each.Iterations}"));
            Console.WriteLine($"SCRAM credential configs for user-principal '{user.Key}' are {credentials}");
        }
    }

    public async Task AlterAsync(List<(string Key, string? Value)> changes)
    {
        if (changes.Exists(static change => ScramMechanism.Find(change.Key) is not null))
        {
            await AlterCredentialAsync(changes);
            return;
        }

        QuotaEntityPart[] parts =
        [
            .. entities.Select(static each => new QuotaEntityPart(TypeOf(each), each.Name is "" ? null : each.Name)),
        ];
        IReadOnlyDictionary<string, double> current = await cluster.Admin.Quotas.DescribeAsync(parts);
        Dictionary<string, double?> values = [];
        foreach ((string key, string? value) in changes)
        {
            if (value is null && !current.ContainsKey(key))
                throw JavaException.Of(ErrorCode.InvalidConfig, $"Invalid config(s): {key}", "the quota to delete is not set");
            values[key] = value is null ? null : ToolLine.ParseNumber<double>(value, $"the quota {key}");
        }

        await cluster.Admin.Quotas.AlterAsync(parts, values);
    }

    private static QuotaEntityType TypeOf(ConfigEntity entity) =>
        entity.Type switch
        {
            "users" => QuotaEntityType.User,
            "clients" => QuotaEntityType.ClientId,
            _ => QuotaEntityType.Ip,
        };

    private static string NameOf(QuotaEntityType type) =>
        type switch
        {
            QuotaEntityType.User => "user",
            QuotaEntityType.ClientId => "client-id",
            _ => "ip",
        };

    private static int HashOf(ClientQuota quota) =>
        HashOrder.Combine(
            quota.Entity.Aggregate(0, static (sum, part) =>
                unchecked(sum + (HashOrder.Hash(NameOf(part.Type)) ^ HashOrder.Hash(part.Name)))
            )
        );

    private static string Describe(QuotaEntityPart part)
    {
        string type = part.Type == QuotaEntityType.User ? "user-principal" : NameOf(part.Type);
        return part.Name is null ? $"the default {type}" : $"{type} '{part.Name}'";
    }

    private bool IsSelected(ClientQuota quota) =>
        quota.Entity.Count == entities.Length
        && entities.All(wanted =>
            quota.Entity.Any(part => part.Type == TypeOf(wanted) && (wanted.Name is null || wanted.Name == (part.Name ?? "")))
        );

    private Task AlterCredentialAsync(List<(string Key, string? Value)> changes)
    {
        if (entities is not [{ Type: "users", Name: [_, ..] user }])
            throw new ToolUsageException("SCRAM credentials belong to one user: use only --entity-type users --entity-name NAME");
        if (changes.Exists(static change => ScramMechanism.Find(change.Key) is null))
            throw new ToolUsageException("Cannot alter both quota and SCRAM credential configs simultaneously");
        if (changes is not [var (mechanism, value)])
            throw JavaException.Of(
                ErrorCode.DuplicateResource,
                "A user credential cannot be altered twice in the same request",
                "run one command for each mechanism"
            );
        if (value is null)
            return cluster.Admin.ScramUsers.DeleteAsync(user, mechanism);
        if (Regex.Match(value, "^(?:iterations=(?<count>[^,]+),)?password=(?<password>.*)$") is not { Success: true } match)
            throw new ToolUsageException(
                $"Invalid credential property {mechanism}: expected [password=SECRET] or [iterations=N,password=SECRET]"
            );
        if (match.Groups["password"].Value is not [_, ..] password)
            throw JavaException.Of(ErrorCode.UnacceptableCredential, "Password must not be empty");
        int iterations = match.Groups["count"].Value is not ("" or "-1") and var count
            ? ToolLine.ParseNumber<int>(count, "iterations")
            : ScramMechanism.IterationsMin;
        return cluster.Admin.ScramUsers.SetAsync(user, password, mechanism, iterations);
    }
}
