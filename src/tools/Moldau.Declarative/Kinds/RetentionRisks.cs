using Moldau.Client.Admin;

namespace Moldau.Declarative.Kinds;

/// <summary>Tells which changes of configs destroy records. Keys are those of topics; the defaults of brokers map to them.</summary>
internal static class RetentionRisks
{
    // For each key of topics those of brokers, by precedence, with their units.
    private static readonly Dictionary<string, (string Key, long Factor)[]> Defaults = new()
    {
        ["retention.ms"] = [("log.retention.ms", 1), ("log.retention.minutes", 60_000), ("log.retention.hours", 3_600_000)],
        ["retention.bytes"] = [("log.retention.bytes", 1)],
        ["cleanup.policy"] = [("log.cleanup.policy", 1)],
        ["delete.retention.ms"] = [("log.cleaner.delete.retention.ms", 1)],
        ["min.compaction.lag.ms"] = [("log.cleaner.min.compaction.lag.ms", 1)],
        ["remote.storage.enable"] = [],
    };

    /// <summary>Returns whether a key of topics is one of these.</summary>
    public static bool Concerns(string key) => Defaults.ContainsKey(key);

    /// <summary>Returns the consequences of changes of a topic.</summary>
    /// <param name="changes">The changes.</param>
    /// <param name="topic">The entries of the topic.</param>
    /// <param name="broker">The entries of a broker, with their synonyms.</param>
    public static IEnumerable<string> OfTopic(
        List<SettingChange> changes,
        IReadOnlyList<ConfigEntry> topic,
        IReadOnlyList<ConfigEntry> broker
    ) =>
        (
            from change in changes
            let key = change.Request.Name
            where Concerns(key)
            select Of(
                key,
                topic.FirstOrDefault(entry => entry.Name == key)?.Value,
                change.Request.Value ?? DefaultOf(key, broker, ConfigSource.DynamicBroker)
            )
        ).OfType<string>();

    /// <summary>Returns the consequences of changes of one broker or of all, as their source says.</summary>
    public static IEnumerable<string> OfBrokers(List<SettingChange> changes, ConfigSource source, IReadOnlyList<ConfigEntry> broker) =>
        (
            from change in changes
            from key in Defaults.Keys
            where Defaults[key] is [var first, ..] && first.Key == change.Request.Name
            select Of(key, DefaultOf(key, broker, source), change.Request.Value ?? DefaultOf(key, broker, source + 1))
        ).OfType<string>();

    /// <summary>Returns a broker's default for a topic key, ignoring sources before the first; null if it is unknown.</summary>
    public static string? DefaultOf(string key, IReadOnlyList<ConfigEntry> broker, ConfigSource first)
    {
        ConfigSynonym[] all = [.. broker.SelectMany(static entry => entry.Synonyms).Where(each => each.Source >= first)];
        foreach ((string name, long factor) in Defaults[key])
        {
            if (Array.Find(all, each => each.Name == name && each.Value is not null)?.Value is { } text)
                return factor > 1 && long.TryParse(text, out long number) ? $"{(number < 0 ? -1 : number * factor)}" : text;
        }

        return null;
    }

    /// <summary>Returns the consequence of a change of a topic's key; null if it has none. An unknown value counts as the worst.</summary>
    public static string? Of(string key, string? before, string? after) =>
        key switch
        {
            "cleanup.policy" when before is null || !Words(before).SetEquals(Words(after ?? "")) =>
                "another cleanup policy can delete records that the old one keeps",
            "remote.storage.enable" when IsTrue(before) && !IsTrue(after) => "turning tiered storage off deletes the remote segments",
            "retention.ms" or "retention.bytes" when Shrinks(before, after) => $"a lower {key} deletes records",
            "delete.retention.ms" when Shrinks(before, after) => $"a lower {key} deletes tombstones sooner",
            "min.compaction.lag.ms" when Shrinks(before, after) => $"a lower {key} deletes replaced values sooner",
            _ => null,
        };

    private static HashSet<string> Words(string list) => [.. list.Split(',', StringSplitOptions.TrimEntries)];

    private static bool IsTrue(string? text) => bool.TryParse(text, out bool flag) && flag;

    private static bool Shrinks(string? before, string? after) => (Amount(after) ?? 0) < (Amount(before) ?? long.MaxValue);

    private static long? Amount(string? text) => long.TryParse(text, out long number) ? (number < 0 ? long.MaxValue : number) : null;
}
