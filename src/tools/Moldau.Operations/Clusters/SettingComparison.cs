using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Insight;
using Moldau.Protocol;

namespace Moldau.Operations.Clusters;

/// <summary>Represents the cluster-wide settings of a broker.</summary>
/// <param name="Id">The id of the broker.</param>
/// <param name="Values">The values in effect, as in <see cref="SettingsReport.Compared"/>.</param>
/// <param name="IsForeign">Whether the broker has no such report, so that only what it has turned on is known.</param>
internal sealed record ComparedBroker(int Id, IReadOnlyDictionary<string, string> Values, bool IsForeign = false);

/// <summary>
/// Finds the brokers that differ in cluster-wide settings (docs/design/services.md#inherited-settings). The status, the doctor, the console
/// and plans all use this rule.
/// </summary>
internal static class SettingComparison
{
    private const string Tier = "remote.log.storage.system.enable",
        Store = "moldau.store",
        Backup = "moldau.backup.enable",
        BackupSecret = "moldau.backup.secret";

    // What all brokers need as soon as one has it.
    private static readonly Need[] Needs =
    [
        new(Tier, "an object store", "it serves no partition of a tiered topic"),
        new(OwnKeys.StoreOrigins, OwnKeys.StoreOrigins, "it cannot read the segments of the original cluster") { Among = Tier },
        new(Backup, Backup, "the partitions that it leads are not backed up"),
        new(BackupSecret, BackupSecret, "it leaves users and tokens out of the backup") { Among = Backup },
        new("moldau.audit.topic", "moldau.audit.topic", "its decisions are missing from the audit topic"),
        new("moldau.registry.listener", "moldau.registry.listener", "while it leads _schemas, it accepts other writers")
        {
            IsHarmful = false,
        },
    ];

    /// <summary>Compares the brokers that have answered a survey. Finds nothing unless one of them reports its settings.</summary>
    public static async Task<IReadOnlyList<SettingDifference>> ReadAsync(IClusterAccess session, BrokerSurvey survey)
    {
        if (survey.Settings.Count == 0)
            return [];
        ComparedBroker?[] foreign = await Task.WhenAll(
            survey.Directories.Keys.Except(survey.Settings.Keys).Select(broker => DescribeAsync(session, broker))
        );
        return Of([
            .. survey.Settings.Select(static each => new ComparedBroker(each.Key, each.Value.Compared)),
            .. foreign.OfType<ComparedBroker>(),
        ]);
    }

    /// <summary>Returns the differences, by broker.</summary>
    public static IReadOnlyList<SettingDifference> Of(IEnumerable<ComparedBroker> brokers)
    {
        ComparedBroker[] all = [.. brokers.OrderBy(static each => each.Id)],
            reporting = Array.FindAll(all, static each => !each.IsForeign);
        IEnumerable<string> keys = reporting.SelectMany(static each => each.Values.Keys).Distinct().Order(StringComparer.Ordinal);
        return
        [
            .. Needs
                .SelectMany(need => Lacking(need, need.Key == BackupSecret ? reporting : all))
                .Concat(keys.SelectMany(key => Unequal(key, reporting)))
                .OrderBy(static each => each.Broker),
        ];
    }

    private static IEnumerable<SettingDifference> Lacking(Need need, ComparedBroker[] brokers)
    {
        if (Array.Find(brokers, each => each.Values.ContainsKey(need.Key)) is not { } example)
            return [];
        return from broker in brokers
            where !broker.Values.ContainsKey(need.Key) && (need.Among is null || broker.Values.ContainsKey(need.Among))
            select new SettingDifference(
                broker.Id,
                need.Key,
                $"lacks {need.Name}, which broker {example.Id} has: {need.Consequence}",
                need.IsHarmful
            )
            {
                IsForeign = broker.IsForeign,
            };
    }

    // The value of most brokers counts as that of the cluster, and among equally many that of the lowest id.
    private static IEnumerable<SettingDifference> Unequal(string key, ComparedBroker[] brokers)
    {
        ComparedBroker[] having = Array.FindAll(brokers, each => each.Values.ContainsKey(key));
        IGrouping<string, ComparedBroker> usual = having.GroupBy(each => each.Values[key]).MaxBy(static same => same.Count())!;
        return from broker in having
            let value = broker.Values[key]
            where value != usual.Key
            select new SettingDifference(
                broker.Id,
                key,
                $"has {key}={value}, but broker {usual.First().Id} has {usual.Key}",
                IsHarmful: key == Store && (IsBucket(value) || IsBucket(usual.Key))
            );
    }

    // One folder can have several mount points, and one HDFS several name nodes.
    private static bool IsBucket(string address) => address.Split("://")[0] is "s3" or "azure";

    // Null if the caller may not read the configuration, or the broker has just stopped.
    private static async Task<ComparedBroker?> DescribeAsync(IClusterAccess session, int broker)
    {
        try
        {
            IReadOnlyList<ConfigEntry> entries = await BrokerSettings.EntriesAsync(session, broker);
            Dictionary<string, string> values = entries
                .Where(static entry => entry.Value is not (null or "" or "false") && Array.Exists(Needs, need => need.Key == entry.Name))
                .ToDictionary(static entry => entry.Name, static _ => SettingsReport.Present);
            return new ComparedBroker(broker, values, IsForeign: true);
        }
        catch (KafkaException)
        {
            return null;
        }
    }

    private sealed record Need(string Key, string Name, string Consequence)
    {
        /// <summary>Gets the key without which a broker does not need this one; null if all do.</summary>
        public string? Among { get; init; }

        public bool IsHarmful { get; init; } = true;
    }
}
