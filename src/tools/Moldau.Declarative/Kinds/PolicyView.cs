using System.Globalization;
using Moldau.Client.Admin;
using Moldau.Declarative.Planning;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Policies;

namespace Moldau.Declarative.Kinds;

/// <summary>
/// Applies the policies of topics to their plans. The cluster validates each request alone and by its present policies, so this class
/// judges the totals of all requests together, in their order, and the bounds that the cluster does not have yet.
/// </summary>
/// <param name="planner">The planner.</param>
/// <param name="existing">The topics of the cluster.</param>
/// <param name="broker">The configs of a broker; none if the caller may not read them.</param>
internal sealed class PolicyView(Planner planner, ExistingTopics existing, IReadOnlyList<ConfigEntry> broker)
{
    private const int TopicsPerRequest = 500;

    private readonly Dictionary<string, TopicPolicy?> stored = [];
    private readonly HashSet<string> refused = [];
    private TopicPolicies known = new([]);

    private PolicyTally Tally => field ??= new PolicyTally(policy => known.Among(existing.All.Keys, policy).Select(ShapeOf));

    /// <summary>Reads the policies of existing topics, and the topics that share a total with them or with new ones.</summary>
    /// <param name="topics">The declared topics.</param>
    public async Task ReadAsync(IReadOnlyList<string> topics)
    {
        await ReadStoredAsync(topics.Where(existing.All.ContainsKey));
        string[] prefixes =
        [
            .. from policy in topics.Select(known.For).Distinct()
            where policy is { HasTotals: true }
            from prefix in policy.Prefixes
            select prefix,
        ];
        string[] neighbors =
        [
            .. existing.All.Keys.Where(name => prefixes.Any(prefix => name.StartsWith(prefix, StringComparison.Ordinal))),
        ];
        await ReadStoredAsync(neighbors);
        await existing.ReadConfigsAsync(neighbors);
    }

    /// <summary>Returns whether a POLICY_VIOLATION of the cluster adds nothing: it judges by an old policy, or the problem is known.</summary>
    public bool Overrules(string topic) => IsChanging(topic) || refused.Contains(topic);

    /// <summary>Returns declared configs with the defaults of the policy for those further keys that the topic has.</summary>
    public SettingList WithDefaults(string topic, SettingList declared, IReadOnlyList<ConfigEntry> entries)
    {
        if ((IsChanging(topic) ? known.For(topic) : stored.GetValueOrDefault(topic)) is not { } policy)
            return declared;
        Dictionary<string, string> own = OwnOf(entries);
        Dictionary<string, string> given = declared.Settings.ToDictionary(static each => each.Key, static each => each.Text ?? "");
        IEnumerable<Setting> defaults =
            from each in policy.DefaultsFor(topic, new TopicValues(given, key => own.GetValueOrDefault(key.Name) ?? key.DefaultText))
            where own.ContainsKey(each.Key)
            select new Setting(each.Key, declared.Place, each.Value, null);
        return declared with { Settings = [.. declared.Settings, .. defaults] };
    }

    /// <summary>Judges a new topic by the policy that it will have.</summary>
    public void CheckCreation(NewTopic topic, Place place)
    {
        if (known.For(topic.Name) is not { } policy)
            return;
        var given = new TopicValues(topic.Configs, Inherited);
        TopicValues filled = given with { Own = policy.DefaultsFor(topic.Name, given).AddRange(topic.Configs) };
        int partitions = topic.Partitions > 0 ? topic.Partitions : DefaultOf(TopicDefaultKeys.NumPartitions);
        int factor =
            topic.ReplicationFactor > 0
                ? topic.ReplicationFactor
                : Math.Max(policy.LeastFactor, DefaultOf(TopicDefaultKeys.DefaultReplicationFactor));
        var shape = new TopicShape(topic.Name, filled, partitions, (long)partitions * factor, factor);
        // Existing topics do not reveal a policy with a longer prefix, so only the cluster can refuse this topic.
        if (planner.Policies is null)
            Tally.Count(policy, null, shape);
        else
            Judge(policy, null, shape, IsChanging(topic.Name), place);
    }

    /// <summary>Judges the change of a topic's configs, and then that of its partitions, by the policy that it will have.</summary>
    public void CheckChange(TopicAltered request, Place place)
    {
        if (known.For(request.Topic) is not { } policy)
            return;
        TopicShape before = ShapeOf(request.Topic);
        var own = new Dictionary<string, string>(before.Values.Own);
        foreach (ConfigChange change in request.Changes)
        {
            if (change.Value is null)
                own.Remove(change.Name);
            else
                own[change.Name] = change.Value;
        }

        TopicShape altered = before with { Values = before.Values with { Own = own } };
        Judge(policy, before, altered, IsChanging(request.Topic), place);
        if (request.Partitions is { } total)
            Judge(policy, altered, altered with { Partitions = total, Replicas = (long)total * altered.Factor }, withBounds: true, place);
    }

    private static Dictionary<string, string> OwnOf(IEnumerable<ConfigEntry> entries) =>
        SettingList.Own(entries, ConfigSource.DynamicTopic).ToDictionary(static each => each.Name, static each => each.Value ?? "");

    // That needs no permission on the cluster.
    private async Task ReadStoredAsync(IEnumerable<string> topics)
    {
        foreach (string[] some in topics.Where(name => !stored.ContainsKey(name)).ToArray().Chunk(TopicsPerRequest))
        {
            foreach (
                (string topic, var entries) in await planner.Admin.Configs.DescribeKeysAsync(some, [PolicyKeys.Stem], planner.Cancellation)
            )
            {
                string[]? parts = entries.FirstOrDefault(static each => each.Name == PolicyKeys.Stem)?.Value?.Split(": ", 2);
                stored[topic] = parts is [var name, var text] ? TopicPolicies.Read(name, text) : null;
            }
        }

        known = planner.Policies?.After ?? new TopicPolicies(stored.Values.OfType<TopicPolicy>().DistinctBy(static each => each.Prefix));
    }

    private bool IsChanging(string topic)
    {
        static string? TextOf(TopicPolicy? policy) => policy is null ? null : $"{policy.Name}: {PolicyText.Of(policy)}";
        return planner.Policies is var (before, after) && TextOf(before.For(topic)) != TextOf(after.For(topic));
    }

    private void Judge(TopicPolicy policy, TopicShape? before, TopicShape after, bool withBounds, Place place)
    {
        IReadOnlyList<string> reasons = withBounds ? [.. policy.ViolationsOf(after, before)] : [];
        if (reasons.Count == 0)
            reasons = Tally.Count(policy, before, after);
        foreach (string reason in reasons)
        {
            refused.Add(after.Name);
            planner.Problems.Add(place.Error(reason));
        }
    }

    private TopicShape ShapeOf(string topic)
    {
        int partitions = existing.All[topic].Partitions.Count;
        int factor = existing.ReplicasOf(topic);
        IReadOnlyList<ConfigEntry> entries = existing.KnownConfigsOf(topic);
        // A caller that may not read the configs of brokers still sees what a topic inherits.
        string? InheritedByTopic(ConfigKey key) =>
            entries.FirstOrDefault(each => each.Name == key.Name && each.Source != ConfigSource.DynamicTopic)?.Value ?? Inherited(key);
        return new TopicShape(topic, new TopicValues(OwnOf(entries), InheritedByTopic), partitions, (long)partitions * factor, factor);
    }

    private string? Inherited(ConfigKey key) =>
        (RetentionRisks.Concerns(key.Name) ? RetentionRisks.DefaultOf(key.Name, broker, ConfigSource.DynamicBroker) : null)
        ?? key.DefaultText;

    private int DefaultOf(ConfigKey key) =>
        int.TryParse(broker.FirstOrDefault(each => each.Name == key.Name)?.Value, CultureInfo.InvariantCulture, out int number)
            ? number
            : 1;
}
