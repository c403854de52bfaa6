using System.Diagnostics.CodeAnalysis;
using Moldau.Configuration;
using Moldau.Metadata.Configuration;

namespace Moldau.Broker.Configuration;

/// <summary>
/// Reads the configuration of one listener: <c>listener.name.NAME.MECHANISM.KEY</c> for a SASL mechanism, then
/// <c>listener.name.NAME.KEY</c>, then the key of the node. Names of listeners and mechanisms are in lower case there.
/// </summary>
internal sealed class ListenerValues(ConfigValues values, string listener)
{
    private readonly string prefix = $"listener.name.{listener.ToLowerInvariant()}.";

    /// <summary>Gets the name of the listener in lower case.</summary>
    public string Listener { get; } = listener.ToLowerInvariant();

    /// <summary>Returns the key that a name sets for one listener; false if it is no such key, or applies to whole nodes only.</summary>
    public static bool TryGetKey(string name, [NotNullWhen(true)] out ConfigKey? key) =>
        ListenerPrefix.TryGetKey(name, out key) && ListenerOverrides.IsSecurity(key);

    /// <summary>Returns a value.</summary>
    /// <exception cref="ConfigException">The value for this listener is invalid.</exception>
    public T Get<T>(ConfigKey<T> key, string? mechanism = null) =>
        ((mechanism is null ? null : FindOf(mechanism, key)) ?? values.Others.GetValueOrDefault(prefix + key.Name)) is { } text
            ? key.Parse(text)
            : values.Get(key);

    /// <summary>Returns a value in milliseconds, within the range that timers support.</summary>
    public TimeSpan Duration(ConfigKey<long> key, string mechanism, long minMs = 0) =>
        TimeSpan.FromMilliseconds(Math.Clamp(Get(key, mechanism), minMs, int.MaxValue));

    /// <summary>Returns the text of a key by its name: that for this listener, else that of the node; null if neither is set.</summary>
    public string? Text(string name) => OwnText(prefix + name, name) ?? values.Given.GetValueOrDefault(name);

    /// <summary>
    /// Returns the text of a key by its name: that for a mechanism of this listener, else the same as <see cref="Text(string)"/>.
    /// </summary>
    public string? Text(string name, string mechanism) => OwnText(NameOf(mechanism, name), name) ?? Text(name);

    /// <summary>Returns whether a key is set for this listener, not only for the node.</summary>
    public bool HasOwn(ConfigKey key) => values.Others.ContainsKey(prefix + key.Name);

    public string NameOf(ConfigKey key) => prefix + key.Name;

    /// <summary>Returns the text that is set for a mechanism of this listener; null if there is none.</summary>
    public string? FindOf(string mechanism, ConfigKey key) => values.Others.GetValueOrDefault(NameOf(mechanism, key));

    public string NameOf(string mechanism, ConfigKey key) => NameOf(mechanism, key.Name);

    /// <summary>
    /// Returns the name under which the value of <see cref="Get{T}"/> is set: that for a mechanism, for this listener, or for the node.
    /// </summary>
    public string NameInForce(string mechanism, ConfigKey key) =>
        FindOf(mechanism, key) is not null ? NameOf(mechanism, key)
        : HasOwn(key) ? prefix + key.Name
        : key.Name;

    // Others are kept as they were written, with blanks at the end of the line.
    private string? OwnText(string fullName, string name) =>
        values.Others.GetValueOrDefault(fullName) is { } text && ConfigCatalog.Broker.TryGet(name, out ConfigKey? key)
            ? key.Normalize(text)
            : null;

    private string NameOf(string mechanism, string name) => $"{prefix}{mechanism.ToLowerInvariant()}.{name}";
}
