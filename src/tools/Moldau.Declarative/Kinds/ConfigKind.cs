using System.Globalization;
using System.Text.Json.Nodes;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Declarative.Planning;
using Moldau.Declarative.Yaml;
using Moldau.Metadata.Configuration;
using Moldau.Protocol;
using Moldau.ServiceSupport.Patterns;

namespace Moldau.Declarative.Kinds;

/// <summary>
/// Manages the dynamic configs of the cluster, of single brokers, of groups and of client metrics. Several teams may set keys of the
/// cluster and its brokers, so that those that are not declared are removed only by pruning.
/// </summary>
/// <param name="topics">The kind that creates the dead letter topics of groups.</param>
internal sealed class ConfigKind(TopicKind topics) : ResourceKind
{
    private const string Noun = "config",
        DeadLettersField = "dead-letters";

    // The controller sets it for eligible leader replicas (KIP-966), and refuses to remove it.
    private const string PermanentKey = "min.insync.replicas";

    private static readonly Family Cluster =
            new("cluster", ConfigResourceType.Broker, ConfigSource.DynamicDefaultBroker, ConfigCatalog.Broker),
        Brokers = new("brokers", ConfigResourceType.Broker, ConfigSource.DynamicBroker, ConfigCatalog.Broker);

    private static readonly Family[] Families =
    [
        Cluster,
        Brokers,
        new("groups", ConfigResourceType.Group, ConfigSource.Group, ConfigCatalog.Group),
        new("client-metrics", ConfigResourceType.ClientMetrics, ConfigSource.ClientMetrics, ConfigCatalog.ClientMetrics),
    ];

    private readonly Dictionary<Family, Declared<SettingList>> declared = Families.ToDictionary(
        static family => family,
        static _ => new Declared<SettingList>("set of configs")
    );

    /// <inheritdoc/>
    public override IReadOnlyList<string> Sections => ["configs"];

    /// <inheritdoc/>
    public override void Read(YamlFields document, ProblemList problems)
    {
        if (document["configs"]?.AsFields([.. Families.Select(static family => family.Key)]) is not { } fields)
            return;
        if (fields[Cluster.Key] is { } cluster)
            declared[Cluster].Add(Cluster.Key, cluster.Place, SettingList.Read(cluster.Place, cluster, Cluster.Catalog));
        foreach (Family family in Families[1..])
            declared[family].Read(fields[family.Key], problems, entry => Read(family, entry));
    }

    /// <inheritdoc/>
    public override async Task PlanAsync(Planner planner)
    {
        foreach (Family family in Families)
        {
            foreach ((string name, Place place, SettingList settings) in declared[family].All)
            {
                if (family == Brokers && !(await planner.Target.DescribeAsync()).Brokers.Any(broker => $"{broker.Id}" == name))
                    planner.Lacks(place, $"no broker with the id '{name}' is running");
                else
                    await PlanAsync(family, name, settings, planner);
            }

            foreach (
                string name in (await ListAsync(family, planner.Target, planner.Pruned)).Where(name => !declared[family].Contains(name))
            )
                await PlanAsync(family, name, new SettingList(new Place(family.TitleOf(name), 0), family.Catalog, []), planner);
        }
    }

    /// <inheritdoc/>
    protected override async Task ExportAsync(ResourceTarget target, Scope scope, JsonObject document)
    {
        JsonObject configs = [];
        foreach (Family family in Families)
        {
            JsonObject named = family == Cluster ? configs : [];
            foreach (string name in await ListAsync(family, target, scope))
            {
                ConfigEntry[] own = SettingList.Own(await family.DescribeAsync(name, target), family.Source);
                AddMap(named, name, SettingList.Export(own, family.TitleOf(name).Replace(' ', '-')));
            }

            if (family != Cluster && named.Count > 0)
                configs[family.Key] = named;
        }

        if (configs.Count > 0)
            document["configs"] = configs;
    }

    // In a group, 'dead-letters: TOPIC' stands for two of its configs, and for the topic.
    private SettingList Read(Family family, YamlEntry entry)
    {
        if (
            family.Type != ConfigResourceType.Group
            || entry.Value.AsMap().FirstOrDefault(static each => each.Key == DeadLettersField) is not { } line
        )
            return SettingList.Read(entry.Place, entry.Value, family.Catalog);
        topics.AddDeadLetterTopic(line.Value.AsName(), line.Place);
        YamlEntry[] expanded =
        [
            .. entry.Value.AsMap().Where(each => each != line),
            line with
            {
                Key = DeadLetterSetup.TopicKey,
            },
            new(DeadLetterSetup.CopyKey, line.Place, new YamlValue(line.Place) { Text = "true" }),
        ];
        return SettingList.Read(entry.Place, entry.Value with { Entries = expanded }, family.Catalog);
    }

    private static async Task<IEnumerable<string>> ListAsync(Family family, ResourceTarget target, Scope scope)
    {
        if (family.Type == ConfigResourceType.Broker)
            return !scope.Includes(Noun, null) ? []
                : family == Cluster ? [Cluster.Key]
                : (await target.DescribeAsync()).Brokers.Select(static broker => broker.Id).Order().Select(static id => $"{id}");
        if (!scope.Reaches(Noun))
            return [];
        try
        {
            IReadOnlyList<ConfigResource> found = await target.Admin.Configs.ListAsync([family.Type], target.Cancellation);
            return found.Select(static each => each.Name).Where(name => scope.Includes(Noun, name)).Order(StringComparer.Ordinal);
        }
        catch (KafkaException old) when (old.Code == Protocol.ErrorCode.UnsupportedVersion)
        {
            target.Warn($"the configs of {family.Key} are left out: these brokers cannot list them");
            return [];
        }
    }

    private static async Task PlanAsync(Family family, string name, SettingList settings, Planner planner)
    {
        IReadOnlyList<ConfigEntry> entries = await family.DescribeAsync(name, planner.Target);
        List<SettingChange> changes = [];
        planner.Problems.ForEach([settings], _ => changes = settings.Compare(entries, family.Source, planner));
        List<string> risks = [];
        string? id = "";
        if (family.Type == ConfigResourceType.Broker)
        {
            bool isPruned = planner.Pruned.Includes(Noun, null);
            changes.RemoveAll(each => each.Request.Operation == ConfigOperation.Delete && (!isPruned || each.Request.Name == PermanentKey));
            risks.AddRange(
                RetentionRisks.OfBrokers(changes, family.Source, family == Brokers ? entries : await planner.Target.SettingsAsync() ?? [])
            );
            if (risks.Count > 0)
                id = await IdOfTopicsAsync(planner) is { } topics
                    ? topics + await planner.IdOfConfigsAsync(family.ResourceOf(name), changes, BrokerOf(family, name))
                    : null;
            if (changes.Exists(static each => IsAccessKey(each.Request.Name)))
                risks.Add("a change of listeners, certificates or authentication can lock clients out");
        }

        if (changes.Count == 0)
            return;
        Task<string?> RunAsync(bool validateOnly) =>
            planner.Admin.Configs.AlterWithWarningAsync(
                family.ResourceOf(name),
                changes.ConvertAll(static each => each.Request),
                validateOnly,
                planner.Cancellation
            );
        ChangeAction action = settings.Settings.Count == 0 ? ChangeAction.Delete : ChangeAction.Update;
        planner.Check(CheckAsync, settings.Explain);
        var change = new ResourceChange(action, Noun, family.TitleOf(name))
        {
            Id = id,
            Fields = changes.ConvertAll(static each => each.Shown),
            Risks = risks,
        };
        planner.Add(
            new PlanStep([change], () => RunAsync(validateOnly: false))
            {
                Phase = risks.Count > 0 ? PlanPhase.Defaults : PlanPhase.Resources,
                Request = new ConfigsAltered(family.ResourceOf(name), changes.ConvertAll(static each => each.Request)),
            }
        );

        async Task CheckAsync()
        {
            if (await RunAsync(validateOnly: true) is { } warning && !IsResolved(warning, planner))
                planner.Target.Warn($"{settings.Place}: {warning}");
        }
    }

    // The broker judges the dead letter topic as it is now, and the same plan may create or enable it.
    private static bool IsResolved(string warning, Planner planner) =>
        planner.Changes.Any(change =>
            warning.Contains($": {change.Kind} {change.Name} does not ", StringComparison.Ordinal)
            && change.Fields.Any(static each => each is (DeadLetterSetup.EnableKey, _, "true"))
        );

    // A default deletes the records of all topics, so consent to it must not cover later ones. Returns null if some may be hidden.
    private static async Task<string?> IdOfTopicsAsync(Planner planner)
    {
        if (
            await planner.Admin.Topics.DescribeAsync([Scope.AnyName], planner.Cancellation)
            is [{ Error: ErrorCode.TopicAuthorizationFailed }]
        )
            return null;
        ExistingTopics topics = await ExistingTopics.ReadAsync(planner.Target, static _ => false);
        string[] names = await topics.OfUsersAsync(Scope.Everything);
        return string.Join(',', names.Select(topics.IdOfRecords).Order(StringComparer.Ordinal));
    }

    private static int? BrokerOf(Family family, string name) => family == Brokers ? int.Parse(name, CultureInfo.InvariantCulture) : null;

    private static bool IsAccessKey(string key) =>
        key is "listeners" or "advertised.listeners" or "listener.security.protocol.map"
        || key.Split('.').Any(static word => word is "ssl" or "sasl");

    private sealed record Family(string Key, ConfigResourceType Type, ConfigSource Source, ConfigCatalog Catalog)
    {
        public string TitleOf(string name) => this == Cluster ? Key : $"{Key} {name}";

        public ConfigResource ResourceOf(string name) => new(Type, this == Cluster ? "" : name);

        public Task<IReadOnlyList<ConfigEntry>> DescribeAsync(string name, ResourceTarget target) =>
            target.Admin.Configs.DescribeAsync(ResourceOf(name), cancellation: target.Cancellation);
    }
}
