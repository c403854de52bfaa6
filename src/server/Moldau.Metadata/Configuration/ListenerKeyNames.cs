using Moldau.Protocol;
using Moldau.Security.Sasl;

namespace Moldau.Metadata.Configuration;

/// <summary>
/// Finds mistakes in the names of keys for one listener, <c>listener.name.NAME.KEY</c> or <c>listener.name.NAME.MECHANISM.KEY</c>.
/// </summary>
/// <remarks>A misspelt name must not be ignored: the listener would lack the protection that its key asks for.</remarks>
public static class ListenerKeyNames
{
    private const int PrefixEditsMax = 2;
    private const string PrefixStart = "listener";

    private static readonly string[] Mechanisms =
    [
        .. new[]
        {
            SaslMechanisms.Plain,
            SaslMechanisms.ScramSha256,
            SaslMechanisms.ScramSha512,
            SaslMechanisms.OAuthBearer,
            SaslMechanisms.Gssapi,
        }.Select(static mechanism => mechanism.ToLowerInvariant()),
    ];

    // Keys that apply to all mechanisms of a listener, so that a mechanism before them makes them ineffective.
    private static readonly ConfigKey[] WithoutMechanism =
    [
        SslKeys.SslClientAuth,
        SslKeys.SslPrincipalMappingRules,
        SaslKeys.SaslEnabledMechanisms,
    ];

    /// <summary>Returns the valid name that is nearest to that of a key for one listener; null if the name is valid.</summary>
    /// <param name="name">The name, which begins with <c>listener.name.</c>.</param>
    /// <param name="listeners">The names of the listeners in lower case; empty if they are not known, so that every listener is
    /// valid.</param>
    public static string? Correct(string name, IReadOnlyCollection<string> listeners)
    {
        (string listener, string rest) = Cut(name[ListenerPrefix.Start.Length..]);
        string nearestListener =
            listeners.Count == 0 || listeners.Contains(listener.ToLowerInvariant())
                ? listener
                : NearestName.Among(listeners, listener.ToLowerInvariant(), int.MaxValue) ?? listeners.First();
        string nearestKey = CorrectKey(rest);
        return nearestListener == listener && nearestKey == rest ? null : $"{ListenerPrefix.Start}{nearestListener}.{nearestKey}";
    }

    /// <summary>
    /// Returns the name that was probably meant by one whose prefix is misspelt, such as <c>listeners.name.clients.ssl.client.auth</c>;
    /// null if the name is not similar to that of a key for one listener.
    /// </summary>
    public static string? CorrectPrefix(string name)
    {
        string canonical = name.ToLowerInvariant().Replace('_', '.');
        (string first, string rest) = Cut(canonical);
        if (NearestName.Among([PrefixStart], first, PrefixEditsMax) is null)
            return null;
        for ((string listener, string key) = Cut(rest); key.Length > 0; (listener, key) = Cut(key))
        {
            (string mechanism, string ofMechanism) = Cut(key);
            if (IsSecurity(key) || (Mechanisms.Contains(mechanism) && IsSecurity(ofMechanism)))
                return $"{ListenerPrefix.Start}{listener}.{key}";
        }

        return null;
    }

    private static string CorrectKey(string rest)
    {
        if (ConfigCatalog.Broker.TryGet(rest, out _))
            return rest;
        (string mechanism, string name) = Cut(rest);
        string? nearestMechanism = NearestMechanism(mechanism.ToLowerInvariant());
        if (ConfigCatalog.Broker.TryGet(name, out ConfigKey? key))
        {
            if (WithoutMechanism.Contains(key) || SslKeys.Contains(key) && nearestMechanism is null)
                return key.Name;
            return Mechanisms.Contains(mechanism.ToLowerInvariant())
                ? rest
                : $"{nearestMechanism ?? NearestName.Among(Mechanisms, mechanism, int.MaxValue)}.{key.Name}";
        }

        return nearestMechanism is null ? NearestKey(rest) : $"{nearestMechanism}.{NearestKey(name)}";
    }

    private static string? NearestMechanism(string text) =>
        Mechanisms.FirstOrDefault(mechanism => text.Length > 2 && mechanism.StartsWith(text, StringComparison.Ordinal))
        ?? NearestName.Among(Mechanisms, text);

    private static string NearestKey(string name) =>
        NearestName.Among(
            ConfigCatalog
                .Broker.Keys.Where(static key => ListenerOverrides.IsDynamic(key) || key == MoldauKeys.AnonymousPrincipal)
                .Select(static key => key.Name),
            name.ToLowerInvariant(),
            int.MaxValue
        ) ?? SslKeys.SslClientAuth.Name;

    private static bool IsSecurity(string name) =>
        ConfigCatalog.Broker.TryGet(name, out ConfigKey? key) && ListenerOverrides.IsSecurity(key);

    private static (string Head, string Tail) Cut(string name) =>
        name.IndexOf('.') is var end and >= 0 ? (name[..end], name[(end + 1)..]) : (name, "");
}
