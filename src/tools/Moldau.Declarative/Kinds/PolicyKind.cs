using System.Globalization;
using System.Text.Json.Nodes;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Declarative.Planning;
using Moldau.Declarative.Yaml;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Policies;
using Moldau.Protocol;
using Moldau.ServiceSupport.Patterns;

namespace Moldau.Declarative.Kinds;

/// <summary>Manages topic policies, which are configs of the cluster. All changes of a plan are one request.</summary>
internal sealed class PolicyKind : ResourceKind
{
    private const string Noun = "policy";

    /// <summary>The keys of a policy in a file, without the name of its team.</summary>
    public static readonly string[] Keys = ["min-replicas", "max-partitions", "max-bytes", "unlimited-stream-topics", "configs"];

    private static readonly ConfigResource Cluster = new(ConfigResourceType.Broker, "");

    private readonly Declared<TopicPolicy> declared = new(Noun);

    /// <inheritdoc/>
    public override IReadOnlyList<string> Sections => ["policies"];

    /// <inheritdoc/>
    public override void Read(YamlFields document, ProblemList problems) => declared.Read(document["policies"], problems, entry =>
        {
            TopicPolicy policy = Read(entry);
            return new TopicPolicies(declared.All.Select(static each => each.Value)).OverlapOf(policy) is { } overlap
                ? throw entry.Place.Error(overlap)
                : policy;
        });

    /// <inheritdoc/>
    public override async Task PlanAsync(Planner planner)
    {
        if (declared.Count == 0 && !planner.Pruned.Reaches(Noun))
            return;
        if (declared.Count > 0 && await WhyUnenforcedAsync(planner.Admin, planner.Cancellation) is { } reason)
        {
            // The ACLs and quotas of a team need no policy.
            foreach ((_, Place place, _) in declared.All.Where(static each => !each.Value.IsEmpty))
                planner.Lacks(place, reason);
            return;
        }

        TopicPolicies before = await ReadAsync(planner.Target);
        int brokers = planner.IsDevelopment ? (await planner.Target.DescribeAsync()).Brokers.Count : int.MaxValue;
        var after = new TopicPolicies([
            .. declared.All.Select(each => Fit(each.Value, brokers)),
            .. before.All.Where(each => !declared.Contains(each.Name) && !Includes(planner.Pruned, each)),
        ]);
        PlanChanges(before, after, planner);
        if (await planner.Target.SettingAsync(NodeKeys.ProcessRoles.Name) == "broker")
            WarnOfUnknownDefaults(planner);
    }

    /// <summary>Returns why a cluster would not enforce a policy; null if it would, or the caller may not set one.</summary>
    /// <remarks>Apache Kafka stores any key, as that of a plug-in. A cluster that knows policies refuses one without a prefix.</remarks>
    public static async Task<string?> WhyUnenforcedAsync(AdminClient admin, CancellationToken cancellation)
    {
        try
        {
            await admin.Configs.AlterAsync(Cluster, [new(PolicyKeys.Stem, ConfigOperation.Set, "")], validateOnly: true, cancellation);
            return "topic policies need Moldau's controllers, and this cluster runs Apache Kafka or an earlier release";
        }
        catch (KafkaException refusal) when (refusal.Code == ErrorCode.InvalidConfig)
        {
            return refusal.Message.TrimEnd('.');
        }
        catch (KafkaException refusal) when (refusal.Code is ErrorCode.InvalidRequest or ErrorCode.ClusterAuthorizationFailed)
        {
            return null;
        }
    }

    /// <inheritdoc/>
    protected override async Task ExportAsync(ResourceTarget target, Scope scope, JsonObject document)
    {
        TopicPolicy[] all = scope.Reaches(Noun) ? [.. (await ReadAsync(target)).All.Where(each => Includes(scope, each))] : [];
        foreach (TopicPolicy unreadable in all.Where(static each => each.Unreadable is not null))
            target.Warn($"the policy '{unreadable.Name}' is left out: {unreadable.Unreadable}");
        AddMap(document, "policies", all.Where(static each => each.Unreadable is null).Select(static each => (each.Name, Export(each))));
    }

    private static bool Includes(Scope scope, TopicPolicy policy) => scope.Includes(Noun, policy.Prefix.Length > 0 ? policy.Prefix : null);

    private static string EntryOf(string key) => key.Replace('-', '.');

    private static TopicPolicy Read(YamlEntry entry)
    {
        YamlFields fields = entry.Value.AsFields([PolicyText.Team, .. Keys]);
        TopicPolicy policy = Checked(entry.Place, () => PolicyText.Named(entry.Key));
        void Add(Place place, string name, string value) => policy = Checked(place, () => PolicyText.With(policy, name, value));
        foreach (string key in Keys[..^1].Prepend(PolicyText.Team))
        {
            if (fields.IfGiven(key) is { } value)
                Add(value.Place, EntryOf(key), EntryOf(key) == PolicyText.MaxBytes ? Text(value.AsSize()) : value.AsText());
        }

        foreach (YamlEntry config in fields["configs"]?.AsMap() ?? [])
        {
            foreach ((string name, string value) in EntriesOf(config))
                Add(config.Place, name, value);
        }

        return policy;
    }

    // A plain value is fixed. A mapping has a range, a default or both.
    private static IEnumerable<(string Name, string Value)> EntriesOf(YamlEntry config)
    {
        string name = config.Key.Trim();
        ConfigKey? key = ConfigCatalog.Topic.TryGet(name, out ConfigKey? known) ? known : null;
        if (config.Value.IsEmpty || config.Value.Entries is [])
            throw config.Place.Error($"'{name}' needs a fixed value, or min, max or default");
        if (config.Value.Entries is null)
            return [(name, SettingList.TextOf(config.Value, key))];
        YamlFields fields = config.Value.AsFields("min", "max", "default");
        string? Of(string field) => fields.IfGiven(field) is { } value ? SettingList.TextOf(value, key) : null;
        List<(string, string)> entries = [];
        if ((Of("min") ?? Of("max")) is not null)
        {
            if (key?.Type is ConfigType.Boolean or ConfigType.String or ConfigType.List)
                throw config.Place.Error($"'{name}' is not a number, and so has no range. Give it a fixed value or a default");
            entries.Add((name, $"{Of("min")}..{Of("max")}"));
        }

        if (Of("default") is { } byDefault)
            entries.Add((PolicyText.Default + name, byDefault));
        return entries;
    }

    private static TopicPolicy Checked(Place place, Func<TopicPolicy> read)
    {
        try
        {
            return read();
        }
        catch (FormatException invalid)
        {
            throw place.Error(invalid.Message);
        }
    }

    // A cluster for development has fewer brokers than production, and its topics have fewer replicas.
    private static TopicPolicy Fit(TopicPolicy policy, int brokers)
    {
        if (policy.LeastFactor <= brokers)
            return policy;
        TopicPolicy fitted = policy with { MinReplicas = brokers };
        return fitted.LeastFactor <= brokers ? fitted : fitted with { Bounds = fitted.Bounds.Remove(TopicKeys.MinInsyncReplicas.Name) };
    }

    private static async Task<TopicPolicies> ReadAsync(ResourceTarget target) =>
        TopicPolicies.Of(
            from entry in await target.Admin.Configs.DescribeAsync(Cluster, cancellation: target.Cancellation)
            where entry.Value is not null
            select KeyValuePair.Create(entry.Name, entry.Value!)
        );

    private void PlanChanges(TopicPolicies before, TopicPolicies after, Planner planner)
    {
        List<ResourceChange> changes = [];
        List<ConfigChange> requests = [];
        foreach (string name in after.All.Concat(before.All).Select(static each => each.Name).Distinct())
        {
            TopicPolicy? stored = before.All.FirstOrDefault(each => each.Name == name);
            TopicPolicy? wanted = after.All.FirstOrDefault(each => each.Name == name);
            if (ReferenceEquals(stored, wanted) || ChangeOf(name, stored, wanted) is not { } change)
                continue;
            changes.Add(change);
            string key = PolicyKeys.KeyOf(name);
            requests.Add(wanted is null ? new(key, ConfigOperation.Delete, null) : new(key, ConfigOperation.Set, PolicyText.Of(wanted)));
            if (wanted is { MaxBytes: not null } && !wanted.Defaults.Keys.Union(wanted.Bounds.Keys).Contains(TopicKeys.RetentionBytes.Name))
                planner.Target.Warn($"{PlaceOf(name)}: max-bytes refuses topics without retention.bytes. Give the policy a default for it");
        }

        planner.Policies = (before, after);
        if (changes.Count == 0)
            return;
        Task RunAsync(bool validateOnly) => planner.Admin.Configs.AlterAsync(Cluster, requests, validateOnly, planner.Cancellation);
        planner.Check(() => RunAsync(validateOnly: true), refusal => PlaceIn(refusal.Message, changes).Error(refusal.Message.TrimEnd('.')));
        planner.Add(new PlanStep(changes, () => RunAsync(validateOnly: false)) { Phase = PlanPhase.Policies });
    }

    // A dedicated controller does not know the files of the brokers, and its own default may be a shorter retention.
    private void WarnOfUnknownDefaults(Planner planner)
    {
        foreach ((_, Place place, TopicPolicy policy) in declared.All)
        {
            foreach (string key in (string[])[TopicKeys.RetentionMs.Name, TopicKeys.RetentionBytes.Name])
            {
                if (policy.Bounds.GetValueOrDefault(key) is { IsFixed: false } && !policy.Defaults.ContainsKey(key))
                    planner.Target.Warn(
                        $"{place}: new topics get {key} from the controllers' files, not the brokers'. Give the policy a default for it"
                    );
            }
        }
    }

    private static ResourceChange? ChangeOf(string name, TopicPolicy? stored, TopicPolicy? wanted)
    {
        Dictionary<string, string> had = stored is null ? [] : new(PolicyText.EntriesOf(stored));
        Dictionary<string, string> has = wanted is null ? [] : new(PolicyText.EntriesOf(wanted));
        FieldChange[] fields =
        [
            .. from key in has.Keys.Union(had.Keys)
            where had.GetValueOrDefault(key) != has.GetValueOrDefault(key)
            select new FieldChange(key, had.GetValueOrDefault(key), has.GetValueOrDefault(key)),
        ];
        ChangeAction? action = (stored, wanted) switch
        {
            (null, _) => ChangeAction.Create,
            (_, null) => ChangeAction.Delete,
            _ => fields.Length > 0 || stored.Unreadable is not null ? ChangeAction.Update : null,
        };
        return action is { } known ? new ResourceChange(known, Noun, name) { Fields = fields } : null;
    }

    private Place PlaceOf(string name) =>
        declared.Contains(name) ? declared.All.First(each => each.Name == name).Place : new Place($"{Noun} {name}", 0);

    private Place PlaceIn(string message, List<ResourceChange> changes) =>
        PlaceOf((changes.Find(each => message.Contains($"{PolicyKeys.KeyOf(each.Name)}:", StringComparison.Ordinal)) ?? changes[0]).Name);

    private static JsonNode Export(TopicPolicy policy)
    {
        JsonObject item = [];
        Dictionary<string, string> entries = new(PolicyText.EntriesOf(policy));
        if (policy.Team is not null)
            item[PolicyText.Team] = policy.Team;
        foreach (string key in Keys.Where(key => entries.ContainsKey(EntryOf(key))))
            item[key] = SettingList.NodeOf(entries[EntryOf(key)]);
        AddMap(item, "configs", policy.Bounds.Keys.Union(policy.Defaults.Keys).Select(key => (key, Export(policy, key))));
        return item;
    }

    private static JsonNode Export(TopicPolicy policy, string key)
    {
        ConfigBound? bound = policy.Bounds.GetValueOrDefault(key);
        if (bound is { IsFixed: true })
            return SettingList.NodeOf(bound.Min!);
        (string Name, string? Value)[] fields =
        [
            ("min", bound?.Min),
            ("max", bound?.Max),
            ("default", policy.Defaults.GetValueOrDefault(key)),
        ];
        return new JsonObject(
            from field in fields
            where field.Value is not null
            select KeyValuePair.Create(field.Name, (JsonNode?)SettingList.NodeOf(field.Value!))
        );
    }

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);
}
