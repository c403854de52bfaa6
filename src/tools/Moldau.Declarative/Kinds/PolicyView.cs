using Moldau.Client.Admin;
using Moldau.Declarative.Planning;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Policies;

namespace Moldau.Declarative.Kinds;

/// <summary>Applies the policies of topics to their plans: the defaults, and the bounds that the cluster does not have yet.</summary>
internal sealed class PolicyView(Planner planner)
{
    private const int TopicsPerRequest = 500;

    private readonly Dictionary<string, TopicPolicy> stored = [];

    /// <summary>Reads the policies of existing topics. That needs no permission on the cluster.</summary>
    public async Task ReadAsync(IEnumerable<string> topics)
    {
        foreach (string[] some in topics.Chunk(TopicsPerRequest))
        {
            foreach (
                (string topic, var entries) in await planner.Admin.Configs.DescribeKeysAsync(some, [PolicyKeys.Stem], planner.Cancellation)
            )
            {
                if (entries.FirstOrDefault(static each => each.Name == PolicyKeys.Stem)?.Value?.Split(": ", 2) is [var name, var text])
                    stored[topic] = TopicPolicies.Read(name, text);
            }
        }
    }

    /// <summary>Returns whether the plan gives a topic another policy, so that the cluster would validate by the wrong one.</summary>
    public bool IsChanging(string topic)
    {
        static string? TextOf(TopicPolicy? policy) => policy is null ? null : $"{policy.Name}: {PolicyText.Of(policy)}";
        return planner.Policies is var (before, after) && TextOf(before.For(topic)) != TextOf(after.For(topic));
    }

    /// <summary>Returns declared configs with the defaults of the policy for those further keys that the topic has.</summary>
    public SettingList WithDefaults(string topic, SettingList declared, IReadOnlyList<ConfigEntry> entries)
    {
        if ((IsChanging(topic) ? planner.Policies!.Value.After.For(topic) : stored.GetValueOrDefault(topic)) is not { } policy)
            return declared;
        Dictionary<string, string> own = OwnOf(entries);
        Dictionary<string, string> given = declared.Settings.ToDictionary(static each => each.Key, static each => each.Text ?? "");
        IEnumerable<Setting> defaults =
            from each in policy.DefaultsFor(topic, new TopicValues(given, key => own.GetValueOrDefault(key.Name) ?? key.DefaultText))
            where own.ContainsKey(each.Key)
            select new Setting(each.Key, declared.Place, each.Value, null);
        return declared with { Settings = [.. declared.Settings, .. defaults] };
    }

    /// <summary>Judges a new topic by the policy that the plan gives it. The totals are judged when it is created.</summary>
    public void CheckCreation(NewTopic topic, Place place, IReadOnlyList<ConfigEntry> broker)
    {
        if (planner.Policies?.After.For(topic.Name) is not { } policy)
            return;
        var given = new TopicValues(topic.Configs, key => Inherited(key, broker));
        TopicValues filled = given with { Own = policy.DefaultsFor(topic.Name, given).AddRange(topic.Configs) };
        int factor = topic.ReplicationFactor > 0 ? topic.ReplicationFactor : policy.LeastFactor;
        Report(policy.ViolationsOf(new TopicShape(topic.Name, filled, 1, factor, factor)), place);
    }

    /// <summary>Judges the changes of a topic's configs by the policy that the plan gives it.</summary>
    public void CheckChanges(
        string topic,
        IReadOnlyList<ConfigEntry> entries,
        IEnumerable<ConfigChange> changes,
        Place place,
        IReadOnlyList<ConfigEntry> broker
    )
    {
        if (planner.Policies?.After.For(topic) is not { } policy)
            return;
        var before = new TopicShape(topic, new TopicValues(OwnOf(entries), key => Inherited(key, broker)), 1, 1, 1);
        Dictionary<string, string> own = OwnOf(entries);
        foreach (ConfigChange change in changes)
        {
            if (change.Value is null)
                own.Remove(change.Name);
            else
                own[change.Name] = change.Value;
        }

        Report(policy.ViolationsOf(before with { Values = before.Values with { Own = own } }, before), place);
    }

    private static Dictionary<string, string> OwnOf(IEnumerable<ConfigEntry> entries) =>
        SettingList.Own(entries, ConfigSource.DynamicTopic).ToDictionary(static each => each.Name, static each => each.Value ?? "");

    private static string? Inherited(ConfigKey key, IReadOnlyList<ConfigEntry> broker) =>
        (RetentionRisks.Concerns(key.Name) ? RetentionRisks.DefaultOf(key.Name, broker, ConfigSource.DynamicBroker) : null)
        ?? key.DefaultText;

    private void Report(IEnumerable<string> violations, Place place)
    {
        foreach (string violation in violations)
            planner.Problems.Add(place.Error(violation));
    }
}
