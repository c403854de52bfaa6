using System.Diagnostics.CodeAnalysis;

namespace Moldau.Metadata.Configuration;

/// <summary>
/// Parses the names of keys for one listener: <c>listener.name.NAME.KEY</c>, or <c>listener.name.NAME.MECHANISM.KEY</c> for a SASL
/// mechanism.
/// </summary>
public static class ListenerPrefix
{
    /// <summary>The start of the names of keys for one listener.</summary>
    public const string Start = "listener.name.";

    /// <summary>Returns whether a name begins like that of a key for one listener, valid or not.</summary>
    public static bool IsOfListener(string name) => name.StartsWith(Start, StringComparison.Ordinal);

    /// <summary>Returns the listener in the name of a key for one listener; null if the name is no such key.</summary>
    public static string? ListenerOf(string name) => IsOfListener(name) ? name[Start.Length..].Split('.')[0] : null;

    /// <summary>Gets the broker key that a name sets for one listener; false if the name is no such key.</summary>
    public static bool TryGetKey(string name, [NotNullWhen(true)] out ConfigKey? key)
    {
        key = null;
        if (!IsOfListener(name))
            return false;
        int listenerEnd = name.IndexOf('.', Start.Length);
        if (listenerEnd < 0)
            return false;
        string rest = name[(listenerEnd + 1)..];
        if (ConfigCatalog.Broker.TryGet(rest, out key))
            return true;
        int mechanismEnd = rest.IndexOf('.');
        return mechanismEnd > 0 && ConfigCatalog.Broker.TryGet(rest[(mechanismEnd + 1)..], out key);
    }

    /// <summary>Returns a name with the listener and the mechanism in lower case; names that are no key of a listener unchanged.</summary>
    /// <remarks>
    /// Apache Kafka ignores keys in which they are in upper case, and would admit clients without the certificate that such a key asks for.
    /// </remarks>
    public static string Normalize(string name) =>
        TryGetKey(name, out ConfigKey? key) ? name[..^key.Name.Length].ToLowerInvariant() + key.Name : name;
}
