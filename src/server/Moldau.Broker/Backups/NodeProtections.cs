using Moldau.Metadata.Configuration;
using Moldau.Tiering.Backups;

namespace Moldau.Broker.Backups;

/// <summary>Finds the security features of a broker, which a broker that is restored from its backup needs too.</summary>
internal static class NodeProtections
{
    /// <summary>Returns the features that a configuration turns on.</summary>
    public static Protections Of(NodeOptions options)
    {
        string[] protocols = [.. options.Listeners.Where(static each => each.ServesBroker).Select(static each => each.SecurityProtocol)];
        return (protocols.Any(static each => each is "SSL" or "SASL_SSL") ? Protections.Tls : Protections.None)
            | (protocols.Any(static each => each is "SASL_PLAINTEXT" or "SASL_SSL") ? Protections.Sasl : Protections.None)
            | (options.Values.Get(SaslKeys.AuthorizerClassName) is { Length: > 0 } ? Protections.Authorizer : Protections.None);
    }

    /// <summary>Returns the names of features, as in "TLS, SASL and an authorizer".</summary>
    public static string Describe(Protections protections)
    {
        (Protections Flag, string Name)[] all =
        [
            (Protections.Tls, "TLS"),
            (Protections.Sasl, "SASL"),
            (Protections.Authorizer, "an authorizer"),
        ];
        string[] names = [.. all.Where(each => protections.HasFlag(each.Flag)).Select(static each => each.Name)];
        return names.Length > 1 ? $"{string.Join(", ", names[..^1])} and {names[^1]}" : string.Concat(names);
    }
}
