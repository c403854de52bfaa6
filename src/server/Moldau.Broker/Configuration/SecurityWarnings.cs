using Moldau.Metadata.Configuration;

namespace Moldau.Broker.Configuration;

/// <summary>Warns of security settings that do not apply where they are set, so that nobody relies on them.</summary>
internal static class SecurityWarnings
{
    /// <summary>Runs the checks.</summary>
    /// <param name="values">The configuration.</param>
    /// <param name="warnings">Receives a sentence for each setting.</param>
    public static void Run(ConfigValues values, ICollection<string> warnings)
    {
        ListenerOptions[] listeners = [.. ListenerOptions.From(values)];
        WarnOfClientAuth(values, listeners, warnings);
        WarnOfLogins(values, listeners, warnings);
        if (values.Get(SaslKeys.AuthorizerClassName) is { Length: > 0 })
            return;
        foreach (ConfigKey<string?> audit in (ConfigKey<string?>[])[MoldauKeys.AuditFile, MoldauKeys.AuditTopic])
            if (values.Get(audit) is { Length: > 0 })
                warnings.Add($"{audit.Name} has no effect without an authorizer ({SaslKeys.AuthorizerClassName.Name})");
    }

    // As in Kafka, the key of the node applies to SSL listeners only (KIP-684).
    private static void WarnOfClientAuth(ConfigValues values, ListenerOptions[] listeners, ICollection<string> warnings)
    {
        string? demand = values.Get(SslKeys.SslClientAuth);
        if (demand is not ("required" or "requested"))
            return;
        foreach (ListenerOptions listener in listeners.Where(static listener => listener.SecurityProtocol == "SASL_SSL"))
        {
            var own = new ListenerValues(values, listener.Name);
            if (!own.HasOwn(SslKeys.SslClientAuth))
                warnings.Add(
                    $"ssl.client.auth={demand} does not apply to listener {listener.Name}, which uses SASL_SSL; to ask its clients for certificates, set {own.NameOf(SslKeys.SslClientAuth)}"
                );
        }
    }

    // As in Kafka, a login module belongs to one mechanism of one listener.
    private static void WarnOfLogins(ConfigValues values, ListenerOptions[] listeners, ICollection<string> warnings)
    {
        IEnumerable<string> ignored = listeners
            .Select(listener => new ListenerValues(values, listener.Name))
            .Where(static own => own.HasOwn(SaslKeys.SaslJaasConfig))
            .Select(static own => own.NameOf(SaslKeys.SaslJaasConfig))
            .Concat(values.Has(SaslKeys.SaslJaasConfig) ? [SaslKeys.SaslJaasConfig.Name] : []);
        foreach (string name in ignored)
            warnings.Add(
                $"{name} has no effect: its name needs a listener and a mechanism, as in listener.name.clients.plain.sasl.jaas.config"
            );
    }
}
