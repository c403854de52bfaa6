using System.Globalization;
using System.Text.Json.Nodes;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Declarative.Planning;
using Moldau.Declarative.Yaml;
using Moldau.Metadata.Configuration;
using Moldau.Protocol;

namespace Moldau.Declarative.Kinds;

/// <summary>Represents a declared config, which has either a text or a reference.</summary>
internal sealed record Setting(string Key, Place Place, string? Text, Secret? Secret);

/// <summary>Represents the change of a config for the broker, and as the plan shows it.</summary>
internal sealed record SettingChange(ConfigChange Request, FieldChange Shown);

/// <summary>Represents the declared configs of a topic, a broker, a group or a subscription to client metrics.</summary>
internal sealed record SettingList(Place Place, ConfigCatalog Catalog, IReadOnlyList<Setting> Settings)
{
    private const string Hidden = "(hidden)";

    /// <summary>Reads a mapping of keys to texts, lists or references to secrets.</summary>
    public static SettingList Read(Place place, YamlValue? configs, ConfigCatalog catalog)
    {
        List<Setting> settings = [];
        foreach ((string written, Place at, YamlValue value) in configs?.AsMap() ?? [])
        {
            string key = catalog.TryGet(written.Trim().ToLowerInvariant(), out ConfigKey? known)
                ? known.Name
                : ListenerPrefix.Normalize(written.Trim());
            if (settings.Exists(other => other.Key == key))
                throw at.Error($"'{key}' is given twice");
            if (PolicyKeys.IsKey(key))
                throw at.Error($"'{key}' is a topic policy: declare it below 'policies'");
            if (IsManaged(key) && key.StartsWith("moldau.", StringComparison.Ordinal))
                throw at.Error($"'{key}' is set by the cluster itself");
            if (value.IsEmpty)
                throw at.Error($"'{key}' has no value. Leave it out for the default, or write '' for an empty one");
            if (catalog == ConfigCatalog.Broker && value.Entries is null && MeantFor(key) is { } meant)
                throw at.Error($"brokers have no key '{key}'; {meant}");
            settings.Add(
                value.Entries is not null || DynamicKeys.Find(key) is { IsSensitive: true }
                    ? new Setting(key, at, null, Secret.Read(value))
                    : new Setting(key, at, TextOf(value, known), null)
            );
        }

        return new SettingList(place, catalog, settings);
    }

    /// <summary>Returns the entries that are set for a resource itself, without those that the cluster manages.</summary>
    public static ConfigEntry[] Own(IEnumerable<ConfigEntry> entries, ConfigSource source) =>
        [.. entries.Where(entry => entry.Source == source && !IsManaged(entry.Name))];

    /// <summary>Returns entries as an export has them.</summary>
    /// <param name="own">The entries.</param>
    /// <param name="owner">Tells apart the variables for the secrets of several resources.</param>
    public static IEnumerable<(string, JsonNode)> Export(IEnumerable<ConfigEntry> own, string owner) =>
        own.Select(entry =>
            (
                entry.Name,
                entry.Value is { } text ? NodeOf(text) : Secret.Placeholder("MOLDAU_SECRET", $"{owner}-{entry.Name.Replace('.', '-')}")
            )
        );

    /// <summary>Returns a value as an export has it.</summary>
    public static JsonNode NodeOf(string text) =>
        text switch
        {
            "true" or "false" => JsonValue.Create(text == "true"),
            // Tools that read numbers as doubles would change larger ones.
            _ when long.TryParse(text, out long number) && $"{number}" == text && Math.Abs((double)number) < 1L << 53 => JsonValue.Create(
                number
            ),
            _ => JsonValue.Create(text),
        };

    /// <summary>Returns the changes that make the entries of a resource those of this list.</summary>
    /// <param name="entries">All entries of the resource.</param>
    /// <param name="source">The source of those that are set for the resource itself.</param>
    /// <param name="planner">The planner.</param>
    /// <exception cref="ResourceException">A secret that is needed cannot be read.</exception>
    public List<SettingChange> Compare(IReadOnlyList<ConfigEntry> entries, ConfigSource source, Planner planner)
    {
        List<SettingChange> changes = [];
        foreach (Setting setting in Settings)
        {
            ConfigEntry? entry = entries.FirstOrDefault(each => each.Name == setting.Key && each.Source == source);
            if (entry is { Value: null } && !planner.UpdatesSecrets)
            {
                if (setting.Secret is null)
                    planner.Target.Warn($"{setting.Place}: brokers hide '{setting.Key}', so it changes only when secrets are updated");
                continue;
            }

            if (planner.IsDevelopment && setting.Secret is { Exists: false })
            {
                planner.Lacks(setting.Place, $"{setting.Secret} does not exist");
                continue;
            }

            string value = setting.Text ?? setting.Secret!.Reveal();
            if (entry?.Value is { } current && AreSame(current, value))
                continue;
            string? before = entry is null ? null : (setting.Secret is null ? entry.Value : null) ?? Hidden;
            changes.Add(new(new(setting.Key, ConfigOperation.Set, value), new(setting.Key, before, setting.Text ?? $"{setting.Secret}")));
        }

        foreach (ConfigEntry entry in Own(entries, source).Where(entry => !Settings.Any(setting => setting.Key == entry.Name)))
            changes.Add(new(new(entry.Name, ConfigOperation.Delete, null), new(entry.Name, entry.Value ?? Hidden, null)));
        return changes;
    }

    /// <summary>Returns the problem for a refusal of these configs: at the line of the key that it names, and without any secret.</summary>
    public ResourceException Explain(KafkaException refusal)
    {
        string message = refusal.Message.TrimEnd('.');
        Setting? named = Settings.Where(each => message.Contains(each.Key, StringComparison.Ordinal)).MaxBy(static each => each.Key.Length);
        foreach (Secret secret in Settings.Select(static each => each.Secret).OfType<Secret>().Where(static secret => secret.Exists))
            message = message.Replace(secret.Reveal(), $"{secret}", StringComparison.Ordinal);
        bool isUnknown = named is not null && refusal.Code == ErrorCode.InvalidConfig && !Catalog.TryGet(named.Key, out _);
        return (named?.Place ?? Place).Error(
            isUnknown && Catalog.Nearest(named!.Key) is { } nearest && !message.Contains($"'{nearest}'", StringComparison.Ordinal)
                ? $"{message}; did you mean '{nearest}'?"
                : message
        );
    }

    /// <summary>Returns the value of a config as brokers take it. Sizes and durations may have a unit.</summary>
    public static string TextOf(YamlValue value, ConfigKey? key) =>
        (key is not null && value.Text is { } text ? Amounts.WithoutUnit(key, text) : null) ?? PlainTextOf(value, key);

    // Helm and other tools written in Go read all numbers as doubles, and write 604800000 as 6.048e+08, and the largest long as 2^63.
    private static string PlainTextOf(YamlValue value, ConfigKey? key) =>
        key?.Type is ConfigType.Int or ConfigType.Long
        && value.Text?.AsSpan().ContainsAny(".eE") == true
        && decimal.TryParse(value.Text, NumberStyles.Float, CultureInfo.InvariantCulture, out decimal number)
        && decimal.IsInteger(number)
        && Math.Abs((double)number) <= long.MaxValue
            ? long.CreateSaturating(number).ToString(CultureInfo.InvariantCulture)
            : string.Join(',', value.AsList().Select(static item => item.AsText()));

    private static bool IsManaged(string key) =>
        key == MoldauKeys.Demoted.Name
        || key == MoldauKeys.MetadataRewound.Name
        || Metadata.Control.MirrorRules.IsKey(key)
        || key == OwnKeys.BalanceRun
        || PolicyKeys.IsKey(key)
        || key.Contains(".replication.throttled.", StringComparison.Ordinal);

    // Brokers accept any key, because it may belong to a plug-in.
    private static string? MeantFor(string key) =>
        DynamicKeys.Find(key) is not null ? null
        : ConfigCatalog.Broker.Nearest(key) is { } nearest ? $"did you mean '{nearest}'?"
        : ConfigCatalog.Topic.TryGet(key, out _) ? "it is a key of topics"
        : null;

    // Brokers return a value as they have parsed it: 0.1 for 0.10, and lists without blanks.
    private static bool AreSame(string stored, string wanted) =>
        (stored.Split(',', StringSplitOptions.TrimEntries), wanted.Split(',', StringSplitOptions.TrimEntries)) switch
        {
            ([var one], [var other]) when long.TryParse(one, out long a) && long.TryParse(other, out long b) => a == b,
            ([var one], [var other]) when IsNumber(one, out double a) && IsNumber(other, out double b) => a == b,
            ([var one], [var other]) when bool.TryParse(one, out bool a) && bool.TryParse(other, out bool b) => a == b,
            var (ones, others) => ones.Distinct().SequenceEqual(others.Distinct()),
        };

    private static bool IsNumber(string text, out double number) =>
        double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out number);
}
