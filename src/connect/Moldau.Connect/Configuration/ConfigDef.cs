using Moldau.Protocol;

namespace Moldau.Connect.Configuration;

/// <summary>Declares the keys of a connector, converter, transformation or predicate. Build it once; after that it is thread-safe.</summary>
public sealed class ConfigDef
{
    private readonly OrderedDictionary<string, ConfigKey> keys = new(StringComparer.Ordinal);
    private readonly List<string> openPrefixes = [];
    private readonly List<(string Prefix, string ListKey)> aliasLists = [];

    /// <summary>Gets the keys, in the order of their declaration.</summary>
    public IReadOnlyList<ConfigKey> Keys => keys.Values;

    /// <summary>Returns a check that a number lies within bounds.</summary>
    public static Func<object, string?> Between(long min, long max = long.MaxValue) =>
        value =>
        {
            long number = Convert.ToInt64(value, null);
            if (number >= min && number <= max)
                return null;
            return max == long.MaxValue
                ? FormattableString.Invariant($"must be at least {min}")
                : FormattableString.Invariant($"must lie between {min} and {max}");
        };

    /// <summary>Declares a key, in place of an earlier one with its name, and returns this instance.</summary>
    public ConfigDef Define(ConfigKey key)
    {
        keys[key.Name] = key;
        return this;
    }

    /// <summary>Declares an optional key. Its default is written as in a configuration, or null.</summary>
    public ConfigDef Define(
        string name,
        ConfigType type,
        string? defaultValue,
        string documentation,
        Func<object, string?>? check = null
    ) => Define(new(name, type, documentation) { Default = defaultValue, Check = check });

    /// <summary>Declares a key that has to be set.</summary>
    public ConfigDef Require(string name, ConfigType type, string documentation, Func<object, string?>? check = null) =>
        Define(new(name, type, documentation) { IsRequired = true, Check = check });

    /// <summary>Declares an optional key whose value is one of some words.</summary>
    public ConfigDef Choose(string name, string? defaultValue, IReadOnlyList<string> choices, string documentation) =>
        Define(new(name, ConfigType.String, documentation) { Default = defaultValue, Choices = choices });

    /// <summary>Declares keys of the Java class that are not implemented, and cannot change the records. Setting one gives a warning.</summary>
    /// <param name="reason">Why they have no effect, as a sentence.</param>
    /// <param name="names">The keys.</param>
    public ConfigDef Ignore(string reason, params ReadOnlySpan<string> names)
    {
        foreach (string name in names)
            Define(new(name, ConfigType.String, reason) { Support = KeySupport.Ignored });
        return this;
    }

    /// <summary>Declares a key of the Java class that is not implemented, and would change the records. Any value but its default is refused.</summary>
    /// <param name="name">The key.</param>
    /// <param name="defaultValue">The value that describes what is implemented, or null if the key must not be set.</param>
    /// <param name="remedy">What to do instead, as a sentence.</param>
    public ConfigDef Refuse(string name, string? defaultValue, string remedy) =>
        Define(new(name, ConfigType.String, remedy) { Support = KeySupport.Unsupported, Default = defaultValue });

    /// <summary>Declares that all keys with a prefix are known. The plug-in reads them with <see cref="ConnectConfig.WithPrefix(string)"/>.</summary>
    public ConfigDef Open(string prefix)
    {
        openPrefixes.Add(prefix);
        return this;
    }

    /// <summary>Declares that all keys are known which begin with a dot after one of the aliases that a key lists.</summary>
    public ConfigDef OpenAliases(string listKey)
    {
        aliasLists.Add(("", listKey));
        return this;
    }

    /// <summary>Declares the keys of another definition, each behind a prefix.</summary>
    public ConfigDef Include(ConfigDef other, string prefix = "")
    {
        foreach (ConfigKey key in other.Keys)
            Define(prefix.Length == 0 ? key : key with { Name = prefix + key.Name });
        openPrefixes.AddRange(other.openPrefixes.Select(open => prefix + open));
        aliasLists.AddRange(other.aliasLists.Select(list => (prefix + list.Prefix, prefix + list.ListKey)));
        return this;
    }

    /// <summary>Returns the key with a name, or null.</summary>
    public ConfigKey? Find(string name) => keys.GetValueOrDefault(name);

    /// <summary>Returns an error for each invalid or missing value, and a warning for each key that is unknown or has no effect.</summary>
    public IReadOnlyList<ConfigProblem> Validate(IReadOnlyDictionary<string, string> values)
    {
        List<ConfigProblem> problems = [];
        foreach (ConfigKey key in Keys)
        {
            try
            {
                key.Parse(values.GetValueOrDefault(key.Name));
            }
            catch (ConfigException invalid)
            {
                problems.Add(new(key.Name, invalid.Problem));
            }
        }
        List<string> open =
        [
            .. openPrefixes,
            .. from list in aliasLists
            from alias in ConfigKey.SplitList(values.GetValueOrDefault(list.ListKey, ""))
            select $"{list.Prefix}{alias}.",
        ];
        foreach (string name in values.Keys)
        {
            if (WhyWithoutEffect(name, open) is { } warning)
                problems.Add(new(name, warning, IsWarning: true));
        }
        return problems;
    }

    /// <summary>Parses a configuration. Unknown keys stay in <see cref="ConnectConfig.Originals"/>.</summary>
    /// <exception cref="ConfigException">A value is invalid or missing.</exception>
    public ConnectConfig Parse(IReadOnlyDictionary<string, string> values) =>
        new(values, Keys.ToDictionary(static key => key.Name, key => key.Parse(values.GetValueOrDefault(key.Name))));

    private string? WhyWithoutEffect(string name, List<string> open)
    {
        if (Find(name) is { } key)
            return key.Support == KeySupport.Ignored ? $"this key has no effect. {key.Documentation}" : null;
        if (open.Exists(prefix => name.StartsWith(prefix, StringComparison.Ordinal)))
            return null;
        return NearestName.Among(keys.Keys, name) is { } nearest
            ? $"this key is unknown, and has no effect. Did you mean {nearest}?"
            : "this key is unknown, and has no effect.";
    }
}
