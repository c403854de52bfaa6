using System.Text.Json.Nodes;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Declarative.Planning;
using Moldau.Declarative.Yaml;
using Moldau.Metadata.Configuration;
using Moldau.Protocol;
using Moldau.Security;
using Moldau.ServiceSupport.Patterns;

namespace Moldau.Declarative.Kinds;

/// <summary>Manages topics. A declared topic has exactly the declared configs; a number that is left out is not compared.</summary>
internal sealed class TopicKind : ResourceKind
{
    private const string Noun = "topic";

    // Controllers refuse a request with more than 10,000 records.
    private const int RecordsPerRequest = 4000;

    // Fields of a topic that are stored as its configs.
    private static readonly (string Field, string Key)[] Labels =
    [
        ("owner", TopicKeys.Owner.Name),
        ("description", TopicKeys.Description.Name),
    ];

    private readonly Declared<Topic> declared = new(Noun);
    private readonly Dictionary<string, Setting> deadLetterTopics = new(StringComparer.Ordinal);

    /// <inheritdoc/>
    public override IReadOnlyList<string> Sections => ["topics"];

    /// <inheritdoc/>
    public override void Read(YamlFields document, ProblemList problems) => declared.Read(document["topics"], problems, static entry =>
        {
            YamlFields fields = entry.Value.AsFields("partitions", "replicas", "configs", "owner", "description", TeamDocuments.Readers);
            return new Topic(
                entry.Key,
                fields["partitions"]?.AsNumber(1, int.MaxValue),
                fields["replicas"]?.AsNumber(1, short.MaxValue),
                ReadConfigs(entry.Place, fields)
            );
        });

    /// <summary>Has a topic exist, and take the dead letters of share groups. Unless it is declared too, it keeps its other configs.</summary>
    public void AddDeadLetterTopic(string name, Place place) =>
        deadLetterTopics.TryAdd(name, new Setting(DeadLetterSetup.EnableKey, place, "true", null));

    /// <inheritdoc/>
    public override async Task PlanAsync(Planner planner)
    {
        foreach ((string name, Setting enable) in deadLetterTopics.Where(each => !declared.Contains(each.Key)))
            declared.Add(
                name,
                enable.Place,
                new Topic(name, null, null, new SettingList(enable.Place, ConfigCatalog.Topic, [])) { IsImplied = true }
            );
        if (declared.Count == 0 && !planner.Pruned.Reaches(Noun))
            return;
        List<Topic> wanted = [.. declared.All.Select(each => WithDeadLetters(each.Value))];
        if (planner.IsDevelopment)
            wanted = await FitAsync(wanted, planner);
        ExistingTopics existing = await ExistingTopics.ReadAsync(planner.Target, name =>
            declared.Contains(name) || planner.Pruned.Includes(Noun, name)
        );
        wanted.RemoveAll(topic => IsLeftToMirror(topic, existing, planner));
        CheckCollisions(planner.Problems);
        IReadOnlyList<ConfigEntry> broker = await planner.Target.SettingsAsync() ?? [];
        var policies = new PolicyView(planner, existing, broker);
        await policies.ReadAsync(wanted.ConvertAll(static topic => topic.Name));
        PlanCreations(wanted.FindAll(topic => !existing.All.ContainsKey(topic.Name)), policies, planner);
        wanted.RemoveAll(topic => !existing.All.ContainsKey(topic.Name));
        List<(Topic Topic, List<SettingChange> Changes)> updates = [];
        planner.Problems.ForEach(wanted, topic => updates.Add((topic, Compare(topic, existing, policies, planner))));
        foreach ((Topic topic, List<SettingChange> changes) in updates)
            await PlanUpdateAsync(topic, changes, existing, policies, broker, planner);
        if (!planner.Pruned.Reaches(Noun))
            return;
        await CheckVisibleAsync(planner);
        await PlanDeletionsAsync(existing, planner);
    }

    /// <inheritdoc/>
    protected override async Task ExportAsync(ResourceTarget target, Scope scope, JsonObject document)
    {
        if (!scope.Reaches(Noun))
            return;
        ExistingTopics existing = await ExistingTopics.ReadAsync(target, name => scope.Includes(Noun, name));
        AddMap(
            document,
            "topics",
            (await existing.OfUsersAsync(scope)).Select(name =>
            {
                var topic = new JsonObject
                {
                    ["partitions"] = existing.All[name].Partitions.Count,
                    ["replicas"] = existing.ReplicasOf(name),
                };
                List<ConfigEntry> own = [.. SettingList.Own(existing.ConfigsOf(name), ConfigSource.DynamicTopic)];
                foreach ((string field, string key) in Labels)
                {
                    if (own.Find(entry => entry.Name == key) is { Value.Length: > 0 } label && own.Remove(label))
                        topic[field] = label.Value;
                }

                AddMap(topic, "configs", SettingList.Export(own, name));
                return (name, (JsonNode)topic);
            })
        );
    }

    private static SettingList ReadConfigs(Place place, YamlFields fields)
    {
        IEnumerable<YamlEntry> labels =
            from label in Labels
            let value = fields[label.Field]
            where value is not null
            select new YamlEntry(label.Key, value.Place, value);
        return SettingList.Read(
            place,
            new YamlValue(place) { Entries = [.. fields["configs"]?.AsMap() ?? [], .. labels] },
            ConfigCatalog.Topic
        );
    }

    private Topic WithDeadLetters(Topic topic) =>
        deadLetterTopics.TryGetValue(topic.Name, out Setting? enable) && !topic.Configs.Settings.Any(each => each.Key == enable.Key)
            ? topic with
            {
                Configs = topic.Configs with { Settings = [.. topic.Configs.Settings, enable] },
            }
            : topic;

    private static async Task<List<Topic>> FitAsync(List<Topic> topics, Planner planner)
    {
        int brokers = (await planner.Target.DescribeAsync()).Brokers.Count;
        bool hasTier = await planner.Target.SettingAsync("remote.log.storage.system.enable") == "true";
        bool Fits(Setting setting) =>
            hasTier
            || !(setting.Key.StartsWith("remote.", StringComparison.Ordinal) || setting.Key.StartsWith("local.", StringComparison.Ordinal));
        if (topics.Find(topic => !topic.Configs.Settings.All(Fits)) is { } tiered)
            planner.Lacks(tiered.Configs.Place, "the configs of tiered storage, because the cluster has no object store");
        return topics.ConvertAll(topic =>
            topic with
            {
                Replicas = topic.Replicas > brokers ? brokers : topic.Replicas,
                Configs = topic.Configs with { Settings = [.. topic.Configs.Settings.Where(Fits)] },
            }
        );
    }

    // The files of the source can be applied here during a migration. Created now, the topic would keep the mirror from copying it.
    private static bool IsLeftToMirror(Topic topic, ExistingTopics existing, Planner planner)
    {
        string? mirror = existing.All.ContainsKey(topic.Name)
            ? existing.MirrorOf(topic.Name)
            : planner.MirrorTopics.GetValueOrDefault(topic.Name);
        if (mirror is not null)
            planner.Target.Warn(
                $"{topic.Configs.Place}: skipped until its promotion: the mirror '{mirror}' gives '{topic.Name}' its partitions and configs"
            );
        return mirror is not null;
    }

    // A controller notices this only when the first of the two exists.
    private void CheckCollisions(ProblemList problems)
    {
        foreach (var same in declared.All.GroupBy(static topic => topic.Name.Replace('.', '_')))
        {
            if (same.ToArray() is [var first, var second, ..])
                problems.Add(second.Place.Error($"'{second.Name}' collides with '{first.Name}': metrics do not tell '.' from '_'"));
        }
    }

    private static void PlanCreations(List<Topic> topics, PolicyView policies, Planner planner)
    {
        List<(Topic Topic, NewTopic Request, ResourceChange Change)> batch = [];
        long records = 0;
        planner.Problems.ForEach(topics, topic =>
        {
            List<SettingChange> configs = topic.Configs.Compare([], ConfigSource.DynamicTopic, planner);
            var request = new NewTopic(topic.Name, topic.Partitions ?? -1, (short)(topic.Replicas ?? -1))
            {
                Configs = configs.ToDictionary(static each => each.Request.Name, static each => each.Request.Value!),
            };
            policies.CheckCreation(request, topic.Configs.Place);
            FieldChange[] numbers =
            [
                new("partitions", null, topic.Partitions?.ToString()),
                new("replicas", null, topic.Replicas?.ToString()),
            ];
            // The default number of partitions is not known, and seldom large.
            long size = 1L + (topic.Partitions ?? 50) + configs.Count;
            if ((records += size) > RecordsPerRequest)
                (records, batch) = (size, AddBatch(batch, policies, planner));
            FieldChange[] fields = [.. numbers.Where(static each => each.After is not null), .. configs.Select(static each => each.Shown)];
            batch.Add((topic, request, new ResourceChange(ChangeAction.Create, Noun, topic.Name) { Fields = fields }));
        });
        AddBatch(batch, policies, planner);
    }

    // Returns the next batch.
    private static List<(Topic, NewTopic, ResourceChange)> AddBatch(
        List<(Topic Topic, NewTopic Request, ResourceChange Change)> batch,
        PolicyView policies,
        Planner planner
    )
    {
        if (batch.Count == 0)
            return batch;
        NewTopic[] requests = [.. batch.Select(static each => each.Request)];
        var validation = new Lazy<Task<IReadOnlyList<TopicCreation>>>(() =>
            planner.Admin.Topics.CreateAsync(requests, validateOnly: true, planner.Cancellation)
        );
        foreach ((Topic topic, _, _) in batch)
            planner.Check(async () => Check((await validation.Value).First(result => result.Name == topic.Name)), topic.Configs.Explain);
        planner.Add(new PlanStep([.. batch.Select(static each => each.Change)], async () =>
            {
                foreach (TopicCreation result in await planner.Admin.Topics.CreateAsync(requests, cancellation: planner.Cancellation))
                    result.ThrowIfFailed();
            }) { Request = new TopicsCreated(requests) });
        return [];

        void Check(TopicCreation result)
        {
            if (result.Error == ErrorCode.PolicyViolation && policies.Overrules(result.Name))
                return;
            if (result.Error == ErrorCode.TopicAlreadyExists)
                result = result with { Message = "it is not listed, which needs describe on it, or it has just been created" };
            result.ThrowIfFailed();
        }
    }

    private static List<SettingChange> Compare(Topic topic, ExistingTopics existing, PolicyView policies, Planner planner)
    {
        (int partitions, int replicas) = (existing.All[topic.Name].Partitions.Count, existing.ReplicasOf(topic.Name));
        if (topic.Partitions < partitions)
            throw topic.Configs.Place.Error($"the topic '{topic.Name}' has {partitions} partitions, and their number cannot be reduced");
        if (topic.Replicas is { } wanted && wanted != replicas)
            throw topic.Configs.Place.Error(
                $"the topic '{topic.Name}' has {replicas} replica{(replicas == 1 ? "" : "s")}, and not {wanted}. Change that with "
                    + $"'moldau topic alter {topic.Name} --replication-factor {wanted}', "
                    + $"or leave 'replicas' out"
            );
        IReadOnlyList<ConfigEntry> entries = existing.ConfigsOf(topic.Name);
        List<SettingChange> changes = policies
            .WithDefaults(topic.Name, topic.Configs, entries)
            .Compare(entries, ConfigSource.DynamicTopic, planner);
        changes.RemoveAll(each => topic.IsImplied && each.Request.Operation == ConfigOperation.Delete);
        return changes;
    }

    private static async Task PlanUpdateAsync(
        Topic topic,
        List<SettingChange> changes,
        ExistingTopics existing,
        PolicyView policies,
        IReadOnlyList<ConfigEntry> broker,
        Planner planner
    )
    {
        int partitions = existing.All[topic.Name].Partitions.Count;
        bool grows = topic.Partitions > partitions;
        if (changes.Count == 0 && !grows)
            return;
        var resource = new ConfigResource(ConfigResourceType.Topic, topic.Name);
        var request = new TopicAltered(topic.Name, changes.ConvertAll(static each => each.Request), grows ? topic.Partitions : null);
        List<FieldChange> fields = changes.ConvertAll(static each => each.Shown);
        List<string> risks = [.. RetentionRisks.OfTopic(changes, existing.ConfigsOf(topic.Name), broker)];
        string id =
            risks.Count > 0
                ? existing.IdOfRecords(topic.Name) + await planner.IdOfConfigsAsync(resource, changes, existing.FirstLeaderOf(topic.Name))
                : $"{existing.All[topic.Name].Id}";
        if (grows)
        {
            fields.Insert(0, new FieldChange("partitions", $"{partitions}", $"{topic.Partitions}"));
            risks.Add("more partitions move keys to other partitions, and cannot be removed");
        }

        policies.CheckChange(request, topic.Configs.Place);
        planner.Check(() => ValidateAsync(request, policies, planner), topic.Configs.Explain);
        planner.Add(
            new ResourceChange(ChangeAction.Update, Noun, topic.Name)
            {
                Id = id,
                Fields = fields,
                Risks = risks,
            },
            () => AlterAsync(request, validateOnly: false, planner),
            request
        );
    }

    private static async Task ValidateAsync(TopicAltered request, PolicyView policies, Planner planner)
    {
        bool isJudged = policies.Overrules(request.Topic);
        await ValidateAsync(request with { Partitions = null }, isJudged, planner);
        // The cluster would count the new partitions with the old configs.
        await ValidateAsync(request with { Changes = [] }, isJudged || request.Changes.Count > 0, planner);
    }

    private static async Task ValidateAsync(TopicAltered request, bool isJudged, Planner planner)
    {
        try
        {
            await AlterAsync(request, validateOnly: true, planner);
        }
        catch (KafkaException refusal) when (refusal.Code == ErrorCode.PolicyViolation && isJudged)
        {
            // The plan has its own verdict.
        }
    }

    private static async Task AlterAsync(TopicAltered request, bool validateOnly, Planner planner)
    {
        var resource = new ConfigResource(ConfigResourceType.Topic, request.Topic);
        if (request.Changes.Count > 0)
            await planner.Admin.Configs.AlterAsync(resource, request.Changes, validateOnly, planner.Cancellation);
        if (request.Partitions is { } total)
            (await planner.Admin.Topics.AddPartitionsAsync(request.Topic, total, validateOnly, planner.Cancellation)).ThrowIfFailed();
    }

    // Brokers do not list the topics that a user may not describe, so that the plan would seem to leave nothing to delete.
    private static async Task CheckVisibleAsync(Planner planner)
    {
        foreach ((string pattern, string name) in planner.Pruned.Samples(Noun))
        {
            if (!name.All(static each => char.IsAsciiLetterOrDigit(each) || each is '.' or '_' or '-'))
                continue;
            // ACLs have only names and prefixes.
            string covering = pattern.IndexOfAny(['*', '?']) is >= 0 and var wildcard ? $"{pattern[..wildcard]}*" : pattern;
            if (await planner.Admin.Topics.DescribeAsync([name], planner.Cancellation) is [{ Error: ErrorCode.TopicAuthorizationFailed }])
                planner.Problems.Add(
                    new ResourceException($"pruning '{pattern}' needs describe on topic:{covering}, or a scope without topics")
                );
        }
    }

    private async Task PlanDeletionsAsync(ExistingTopics existing, Planner planner)
    {
        // Tools such as Cruise Control, Debezium and managed services keep their state in topics that begin with __.
        Scope named = planner.Pruned.Naming("__");
        HashSet<string> receipts = [.. declared.All.Select(static each => DeadLetterSetup.ReceiptsOf(each.Name))];
        string[] names =
        [
            .. from name in await existing.OfUsersAsync(planner.Pruned)
            where !declared.Contains(name) && !planner.MirrorTopics.ContainsKey(name)
            // Without its receipts, a redrive would send the dead letters of a topic that stays a second time.
            where !receipts.Contains(name)
            where !name.StartsWith("__", StringComparison.Ordinal) || named.Includes(Noun, name)
            select name,
        ];
        var allowed = await planner.Admin.Acls.TopicOperationsAsync(names, planner.Cancellation);
        foreach (string name in names)
        {
            if (!allowed[name].Contains(AclOperation.Delete))
                planner.Problems.Add(new ResourceException($"deleting the topic '{name}' needs delete on it"));
            var change = new ResourceChange(ChangeAction.Delete, Noun, name)
            {
                Id = existing.IdOfRecords(name),
                Risks = ["all its records are deleted"],
            };
            planner.Add(
                change,
                async () =>
                {
                    ItemResult result = (await planner.Admin.Topics.DeleteAsync([name], planner.Cancellation))[0];
                    if (result.Error != ErrorCode.UnknownTopicOrPartition)
                        result.ThrowIfFailed();
                },
                new TopicDeleted(name)
            );
        }
    }

    private sealed record Topic(string Name, int? Partitions, int? Replicas, SettingList Configs)
    {
        /// <summary>Gets whether only a group names the topic, for its dead letters.</summary>
        public bool IsImplied { get; init; }
    }
}
