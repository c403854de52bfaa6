using System.Collections.Frozen;
using Moldau.Configuration;

namespace Moldau.Metadata.Configuration;

/// <summary>
/// Represents the parsed configuration of a resource: the values that are set, and defaults for all other keys of the catalog. Immutable.
/// </summary>
public sealed class ConfigValues
{
    private readonly FrozenDictionary<string, object?> parsed;

    private ConfigValues(
        ConfigCatalog catalog,
        FrozenDictionary<string, string> given,
        FrozenDictionary<string, object?> parsed,
        IReadOnlyDictionary<string, string> others,
        IReadOnlyList<UnreadableValue> unreadable
    )
    {
        Unreadable = unreadable;
        Catalog = catalog;
        Given = given;
        Others = others;
        this.parsed = parsed;
    }

    /// <summary>Gets the catalog of the keys.</summary>
    public ConfigCatalog Catalog { get; }

    /// <summary>Gets the values that are set, in text form.</summary>
    public IReadOnlyDictionary<string, string> Given { get; }

    /// <summary>Gets values under names that are not in the catalog, in text form: keys of one listener, and keys of plugins.</summary>
    public IReadOnlyDictionary<string, string> Others { get; }

    /// <summary>
    /// Gets stored values that cannot be parsed. The next value in order of precedence, or the default, is in effect instead.
    /// </summary>
    public IReadOnlyList<UnreadableValue> Unreadable { get; }

    /// <summary>Parses values. Names that are not in the catalog go to <see cref="Others"/>.</summary>
    /// <exception cref="ConfigException">A value is invalid.</exception>
    public static ConfigValues Parse(ConfigCatalog catalog, IEnumerable<KeyValuePair<string, string>> given) =>
        ParseStored(catalog, given, []);

    internal static ConfigValues ParseStored(
        ConfigCatalog catalog,
        IEnumerable<KeyValuePair<string, string>> given,
        IReadOnlyList<UnreadableValue> unreadable
    )
    {
        Dictionary<string, string> texts = new(StringComparer.Ordinal),
            others = new(StringComparer.Ordinal);
        Dictionary<string, object?> values = new(StringComparer.Ordinal);
        foreach ((string name, string text) in given)
        {
            if (catalog.TryGet(name, out ConfigKey? key))
            {
                values[name] = key.ParseObject(text);
                texts[name] = key.Normalize(text);
            }
            else
            {
                others[name] = text;
            }
        }

        return new ConfigValues(
            catalog,
            texts.ToFrozenDictionary(StringComparer.Ordinal),
            values.ToFrozenDictionary(StringComparer.Ordinal),
            others,
            unreadable
        );
    }

    /// <summary>Parses values as <see cref="Parse"/> does, but ignores invalid ones. Stored values may come from another version.</summary>
    public static ConfigValues ParseValid(ConfigCatalog catalog, IEnumerable<KeyValuePair<string, string>> given) =>
        Parse(catalog, given.Where(pair => !catalog.TryGet(pair.Key, out ConfigKey? key) || key.Takes(pair.Value)));

    /// <summary>Returns the value of a key, or its default.</summary>
    public T Get<T>(ConfigKey<T> key) => parsed.TryGetValue(key.Name, out object? value) ? (T)value! : key.Default;

    /// <summary>Returns whether a key is set.</summary>
    public bool Has(ConfigKey key) => parsed.ContainsKey(key.Name);

    /// <summary>Returns the value of a key in text form, or its default; null if it has neither.</summary>
    public string? Text(ConfigKey key) => Given.TryGetValue(key.Name, out string? text) ? text : key.DefaultText;

    /// <summary>Returns the exception for an invalid value of a key.</summary>
    public ConfigException Invalid(ConfigKey key, string reason) => new(key.Name, Text(key), reason);
}
