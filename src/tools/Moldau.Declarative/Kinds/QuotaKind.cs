using System.Globalization;
using System.Text.Json.Nodes;
using Moldau.Client.Admin;
using Moldau.Declarative.Planning;
using Moldau.Declarative.Yaml;
using Moldau.ServiceSupport.Patterns;

namespace Moldau.Declarative.Kinds;

/// <summary>Manages quotas. A declared entity has exactly the declared limits.</summary>
internal sealed class QuotaKind : ResourceKind
{
    private const string Noun = "quota";

    // In the order of QuotaEntityType.
    private static readonly string[] EntityKeys = ["user", "client-id", "ip"];

    /// <summary>The limits that a user or a client id can have.</summary>
    public static readonly string[] UserLimitKeys =
    [
        "producer_byte_rate",
        "consumer_byte_rate",
        "request_percentage",
        "controller_mutation_rate",
    ];

    private static readonly string[] LimitKeys = [.. UserLimitKeys, "connection_creation_rate"];

    private readonly Declared<ClientQuota> declared = new(Noun);

    /// <inheritdoc/>
    public override IReadOnlyList<string> Sections => ["quotas"];

    /// <inheritdoc/>
    public override void Read(YamlFields document, ProblemList problems) => problems.ForEach(document["quotas"]?.AsList() ?? [], item =>
        {
            YamlFields fields = item.AsFields([.. EntityKeys, .. LimitKeys]);
            var quota = new ClientQuota(
                [
                    .. EntityKeys
                        .Index()
                        .Where(key => fields.IfGiven(key.Item) is not null)
                        .Select(key => new QuotaEntityPart((QuotaEntityType)key.Index, NameOf(fields[key.Item]!))),
                ],
                LimitKeys.Where(key => fields[key] is not null).ToDictionary(static key => key, key => LimitOf(key, fields[key]!))
            );
            if (quota.Entity.Count == 0 || quota.Values.Count == 0)
                throw item.Place.Error("a quota needs a user, a client-id or an ip, and a limit such as producer_byte_rate");
            declared.Add(TitleOf(quota), item.Place, quota);
        });

    /// <inheritdoc/>
    public override async Task PlanAsync(Planner planner)
    {
        HashSet<string> owners = planner.Files.Strimzi.Users;
        if (declared.Count + owners.Count == 0 && !planner.Pruned.Reaches(Noun))
            return;
        Dictionary<string, ClientQuota> existing = (await planner.Admin.Quotas.ListAsync(planner.Cancellation)).ToDictionary(TitleOf);
        foreach ((string name, Place place, ClientQuota quota) in declared.All)
            Plan(existing.GetValueOrDefault(name), quota, place, planner);
        IEnumerable<ClientQuota> owned = existing.Values.Where(quota =>
            quota.Entity is [{ Type: QuotaEntityType.User, Name: { } user }]
            && owners.Contains(user)
            && !planner.Pruned.Excludes(Noun, user)
        );
        foreach (
            ClientQuota quota in Within(planner.Pruned, existing.Values)
                .UnionBy(owned, TitleOf)
                .Where(quota => !declared.Contains(TitleOf(quota)))
        )
            Plan(quota, null, new Place($"{Noun} {TitleOf(quota)}", 0), planner);
    }

    /// <inheritdoc/>
    protected override async Task ExportAsync(ResourceTarget target, Scope scope, JsonObject document) =>
        AddList(
            document,
            "quotas",
            Within(scope, scope.Reaches(Noun) ? await target.Admin.Quotas.ListAsync(target.Cancellation) : [])
                .Select(static quota =>
                {
                    JsonObject item = [];
                    foreach (QuotaEntityPart part in quota.Entity)
                        item[EntityKeys[(int)part.Type]] = (JsonNode?)part.Name ?? new JsonObject { ["default"] = true };
                    foreach ((string key, double limit) in quota.Values.OrderBy(static each => each.Key, StringComparer.Ordinal))
                        item[key] = limit;
                    return item;
                })
        );

    private static double LimitOf(string key, YamlValue limit) =>
        key.EndsWith("_byte_rate", StringComparison.Ordinal)
        && limit.Text is [.., var last]
        && char.IsAsciiLetter(last)
        && limit.AsSize() > 0
            ? limit.AsSize()
            : limit.AsPositive();

    // Null for {default: true}.
    private static string? NameOf(YamlValue part) =>
        part.Entries is null ? part.AsText()
        : part.AsFields("default").Require("default").AsFlag() ? null
        : throw part.Place.Error("expected a name, or {default: true}");

    private static string TitleOf(ClientQuota quota) =>
        string.Join(
            ", ",
            quota.Entity.Select(static part =>
                part.Name is null ? $"default {EntityKeys[(int)part.Type]}" : $"{EntityKeys[(int)part.Type]} {part.Name}"
            )
        );

    // A quota belongs to its user, if it has one.
    private static IEnumerable<ClientQuota> Within(Scope scope, IEnumerable<ClientQuota> quotas) =>
        quotas.Where(quota => scope.Includes(Noun, quota.Entity[0].Name)).OrderBy(TitleOf, StringComparer.Ordinal);

    private static void Plan(ClientQuota? stored, ClientQuota? wanted, Place place, Planner planner)
    {
        static double? LimitOf(ClientQuota? quota, string key) =>
            quota is not null && quota.Values.TryGetValue(key, out double limit) ? limit : null;
        static string? Text(double? limit) => limit?.ToString(CultureInfo.InvariantCulture);
        ClientQuota any = wanted ?? stored!;
        Dictionary<string, double?> changes = any
            .Values.Keys.Union(stored?.Values.Keys ?? [])
            .Where(key => LimitOf(stored, key) != LimitOf(wanted, key))
            .ToDictionary(static key => key, key => LimitOf(wanted, key));
        if (changes.Count == 0)
            return;
        Task RunAsync(bool validateOnly) => planner.Admin.Quotas.AlterAsync(any.Entity, changes, validateOnly, planner.Cancellation);
        ChangeAction action =
            stored is null ? ChangeAction.Create
            : wanted is null ? ChangeAction.Delete
            : ChangeAction.Update;
        planner.Check(place, () => RunAsync(validateOnly: true));
        planner.Add(
            new ResourceChange(action, Noun, TitleOf(any))
            {
                Fields = [.. changes.Select(each => new FieldChange(each.Key, Text(LimitOf(stored, each.Key)), Text(each.Value)))],
            },
            () => RunAsync(validateOnly: false),
            wanted is null ? null : new QuotaSet(any.Entity, [.. changes.Keys.Intersect(wanted.Values.Keys)])
        );
    }
}
