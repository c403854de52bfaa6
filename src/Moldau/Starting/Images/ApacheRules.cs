using System.Text.RegularExpressions;

namespace Moldau.Starting.Images;

/// <summary>Applies what the entry points of <c>apache/kafka</c> and <c>confluentinc/cp-kafka</c> derive from their variables.</summary>
internal static partial class ApacheRules
{
    /// <summary>The properties file that the user may mount.</summary>
    public const string MountedFile = "/mnt/shared/config/server.properties";

    /// <summary>The properties file of a container without variables, over which users mount their own.</summary>
    public const string DefaultFile = "/etc/kafka/docker/server.properties";

    /// <summary>The cluster id without <c>CLUSTER_ID</c>.</summary>
    public const string DefaultClusterId = "5L6g3nShT-eMCtK--X86sw";

    private const string Secrets = "/etc/kafka/secrets";

    // Each names a file in that folder.
    private static readonly (string Variable, string Key)[] SecretFiles =
    [
        ("KAFKA_SSL_KEYSTORE_FILENAME", "ssl.keystore.location"),
        ("KAFKA_SSL_TRUSTSTORE_FILENAME", "ssl.truststore.location"),
        ("KAFKA_SSL_KEY_CREDENTIALS", "ssl.key.password"),
        ("KAFKA_SSL_KEYSTORE_CREDENTIALS", "ssl.keystore.password"),
        ("KAFKA_SSL_TRUSTSTORE_CREDENTIALS", "ssl.truststore.password"),
    ];

    /// <summary>Adds the keys.</summary>
    /// <exception cref="Moldau.Configuration.ConfigException">A file does not exist.</exception>
    public static void Apply(KafkaVariables variables)
    {
        if (variables["advertised.listeners"] is { } advertised)
            variables.Imply("listeners", Host().Replace(advertised, "://0.0.0.0:"), "KAFKA_ADVERTISED_LISTENERS");
        if (!variables.Listeners.Any(static each => each.Protocol is "SSL" or "SASL_SSL"))
            return;
        foreach ((string variable, string key) in SecretFiles)
        {
            if (variables.Take(variable) is not { } name)
                continue;
            string path = $"{Secrets}/{name}";
            if (variables.ReadText(path) is { } text)
                variables.Set(key, key.EndsWith(".location", StringComparison.Ordinal) ? path : text, variable);
            else if (variables[key] is null)
                throw KafkaVariables.Refuse(variable, $"the file {path} does not exist");
        }
    }

    [GeneratedRegex(@"://(\[[^\]]*\]|[^:,]*):")]
    private static partial Regex Host();
}
