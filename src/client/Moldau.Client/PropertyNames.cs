using System.Globalization;
using Moldau.Security.Sasl.Jaas;

namespace Moldau.Client;

/// <summary>Translates the spellings of .NET's configuration, and the properties of librdkafka and Confluent.Kafka, to Kafka's names.</summary>
internal static class PropertyNames
{
    /// <summary>The properties of librdkafka that are read as they are, because Kafka has no such name.</summary>
    public static readonly string[] OfLibrdkafka =
    [
        "partitioner",
        "compression.level",
        "sasl.username",
        "sasl.password",
        "ssl.key.location",
    ];

    // Convert returns null for a value that asks for the default.
    private static readonly Dictionary<string, (string Name, Func<string, string?>? Convert)> Aliases = new(StringComparer.Ordinal)
    {
        ["metadata.broker.list"] = ("bootstrap.servers", null),
        ["topic.metadata.refresh.interval.ms"] = ("metadata.max.age.ms", static ms => ms == "-1" ? $"{int.MaxValue}" : ms),
        ["request.required.acks"] = ("acks", null),
        ["compression.codec"] = ("compression.type", null),
        ["queue.buffering.max.ms"] = ("linger.ms", null),
        ["queue.buffering.max.kbytes"] = ("buffer.memory", BytesOf),
        ["message.timeout.ms"] = ("delivery.timeout.ms", static ms => ms == "0" ? $"{int.MaxValue}" : ms),
        ["message.max.bytes"] = ("max.request.size", null),
        ["max.in.flight"] = ("max.in.flight.requests.per.connection", null),
        ["fetch.wait.max.ms"] = ("fetch.max.wait.ms", null),
        ["fetch.message.max.bytes"] = ("max.partition.fetch.bytes", null),
        ["sasl.mechanisms"] = ("sasl.mechanism", null),
        ["sasl.oauthbearer.client.id"] = ("sasl.oauthbearer.client.credentials.client.id", null),
        ["sasl.oauthbearer.client.secret"] = ("sasl.oauthbearer.client.credentials.client.secret", null),
        ["sasl.oauthbearer.extensions"] = ("sasl.jaas.config", LoginOf),
        ["ssl.ca.location"] = ("ssl.truststore.location", static path => path == "probe" ? null : path),
        ["ssl.ca.pem"] = ("ssl.truststore.certificates", null),
        ["ssl.certificate.location"] = ("ssl.keystore.location", null),
        ["ssl.certificate.pem"] = ("ssl.keystore.certificate.chain", null),
        ["ssl.key.pem"] = ("ssl.keystore.key", null),
        ["schema.registry.basic.auth.user.info"] = ("basic.auth.user.info", null),
        ["schema.registry.basic.auth.credentials.source"] = ("basic.auth.credentials.source", null),
        ["schema.registry.ssl.ca.location"] = ("schema.registry.ssl.truststore.location", null),
        ["subject.name.strategy"] = ("value.subject.name.strategy", null),
    };

    // Settings that ask for what the client does anyway.
    private static readonly Dictionary<string, string> BuiltIn = new(StringComparer.Ordinal)
    {
        ["enable.auto.offset.store"] = "false",
        ["enable.partition.eof"] = "false",
        ["enable.ssl.certificate.verification"] = "true",
        ["schema.registry.enable.ssl.certificate.verification"] = "true",
        ["enable.delivery.reports"] = "true",
        ["api.version.request"] = "true",
        ["sasl.oauthbearer.method"] = "oidc",
    };

    private static readonly Dictionary<string, string> Spellings = KafkaProperties
        .Names.Concat([.. KafkaProperties.RegistryNames, .. OfLibrdkafka, .. Aliases.Keys, .. BuiltIn.Keys, "partitioner.class"])
        .ToDictionary(Simplify, StringComparer.Ordinal);

    /// <summary>
    /// Returns a known name with its dots, and any other as it is. Environment variables have no dots, and .NET's own keys no lower case:
    /// <c>linger.ms</c>, <c>linger_ms</c> and <c>LingerMs</c> are the same.
    /// </summary>
    public static string Spell(string name) => Spellings.GetValueOrDefault(Simplify(name), name);

    /// <summary>
    /// Returns the properties by Kafka's names. Of several names for one property, Kafka's own counts. The others keep their names if their
    /// values differ, so that they are reported as unknown.
    /// </summary>
    public static Dictionary<string, string> Translate(Dictionary<string, string> given)
    {
        Dictionary<string, string> translated = new(StringComparer.Ordinal);
        var ordered = given.OrderBy(static pair => Aliases.ContainsKey(Spell(pair.Key))).ThenBy(static pair => Spell(pair.Key) != pair.Key);
        foreach ((string key, string text) in ordered)
        {
            (string name, string? value) = (Spell(key), text);
            if (BuiltIn.TryGetValue(name, out string? usual) && text.Spells(usual))
                continue;
            if (Aliases.TryGetValue(name, out (string Name, Func<string, string?>? Convert) alias))
                (name, value) = (alias.Name, alias.Convert is null || text.Length == 0 ? text : alias.Convert(text));
            string earlier = translated.GetValueOrDefault(name, "");
            if (value is not null && earlier.Length == 0)
                translated[name] = value;
            else if (!string.IsNullOrEmpty(value) && value != earlier)
                translated[key] = text;
        }

        return translated;
    }

    private static string Simplify(string name) => new([.. name.Where(char.IsAsciiLetterOrDigit).Select(char.ToLowerInvariant)]);

    private static string BytesOf(string kibibytes) =>
        int.TryParse(kibibytes, NumberStyles.None, CultureInfo.InvariantCulture, out int count) ? $"{count * 1024L}" : kibibytes;

    private static string LoginOf(string extensions)
    {
        Dictionary<string, string> options = new(StringComparer.Ordinal);
        foreach (string pair in extensions.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries))
        {
            if (pair.Split('=', 2, StringSplitOptions.TrimEntries) is not [var name, var value])
                throw new KafkaPropertyException("sasl.oauthbearer.extensions", pair, "expected name=value,name=value");
            options[$"extension_{name}"] = value;
        }

        return JaasText.Write(new JaasEntry("org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule", options));
    }
}
