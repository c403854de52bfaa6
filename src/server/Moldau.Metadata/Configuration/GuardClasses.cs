namespace Moldau.Metadata.Configuration;

/// <summary>
/// Lists the keys for Java classes that guard something. Moldau cannot run such a class, and without it would allow what the class refuses.
/// </summary>
public static class GuardClasses
{
    private const string Policies = "use a topic policy instead ('policies' or 'teams' in the files of 'moldau apply')";

    private static readonly Guard[] All =
    [
        new(TopicDefaultKeys.CreateTopicPolicyClassName, null, Policies),
        new(TopicDefaultKeys.AlterConfigPolicyClassName, null, Policies),
        new(
            SaslKeys.PrincipalBuilderClass,
            SaslKeys.PrincipalBuilderClass.DefaultText,
            "map names with ssl.principal.mapping.rules, sasl.kerberos.principal.to.local.rules or moldau.anonymous.principal instead"
        ),
        new(QuotaKeys.ClientQuotaCallbackClass, null, "set quotas with 'moldau quota set' or 'moldau apply' instead"),
        new(
            SslKeys.SslEngineFactoryClass,
            "org.apache.kafka.common.security.ssl.DefaultSslEngineFactory",
            "configure TLS with ssl.keystore.*, ssl.truststore.*, ssl.enabled.protocols and ssl.cipher.suites instead"
        ),
    ];

    /// <summary>Returns why a value cannot take effect, and what to use instead; null if it can, or the key is none of these.</summary>
    /// <param name="name">The name of a key, with or without the prefix of a listener.</param>
    /// <param name="value">The value.</param>
    public static string? Objection(string name, string value)
    {
        ConfigKey? key = DynamicKeys.Find(name);
        string type = ConfigText.Trim(value);
        if (Array.Find(All, each => each.Key == key) is not { } guard || type.Length == 0 || type == guard.OfKafka)
            return null;
        return $"Moldau cannot run this Java class, so nothing would enforce its rules; {guard.Remedy}. "
            + $"Then remove the key, or give it an empty value{(guard.OfKafka is null ? "" : $" or Kafka's {guard.OfKafka}")}";
    }

    private sealed record Guard(ConfigKey Key, string? OfKafka, string Remedy);
}
