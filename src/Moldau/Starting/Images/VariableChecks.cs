using System.Text.RegularExpressions;
using Moldau.Metadata.Configuration;

namespace Moldau.Starting.Images;

/// <summary>
/// Sorts out the variables that name no key. Compose files are full of them, so they stop a start only if they concern security or data.
/// </summary>
internal static partial class VariableChecks
{
    // What is left of Bitnami's prefix among the variables for another image.
    private const string Leftover = "cfg.";

    /// <summary>Removes the harmless ones.</summary>
    /// <exception cref="ConfigException">There are others.</exception>
    public static void Run(KafkaVariables variables)
    {
        List<string> ofJava = [];
        List<ConfigException> refused = [];
        foreach ((string key, _, string variable) in variables.Settings.Where(static each => !IsKey(each.Key)))
        {
            string? meant = ForeignKeys.LikelyMeant(key);
            if (ObjectionTo(key, meant, variables) is { } reason)
                refused.Add(KafkaVariables.Refuse(variable, reason));
            else if (OfJava().IsMatch(key))
                ofJava.Add(variable);
            else if (meant is not null)
                variables.Warnings.Add($"{variable} is ignored: did you mean the key {meant}?");
            else
                continue;
            variables.Remove(key);
        }

        if (refused.Count > 0)
            throw ConfigException.Together(refused);
        // The node reads the JAAS file that this one names.
        ofJava.Remove("KAFKA_OPTS");
        if (ofJava.Count > 0)
            variables.Warnings.Add($"{string.Join(", ", ofJava)}: for Java, and ignored");
    }

    private static bool IsKey(string name) =>
        ConfigCatalog.Broker.TryGet(name, out _) || ListenerPrefix.IsOfListener(name) || ForeignKeys.IsOfPlugin(name);

    private static string? ObjectionTo(string key, string? meant, KafkaVariables variables) =>
        key is "zookeeper.connect" or $"{Leftover}zookeeper.connect"
            ? "ZooKeeper is not supported. Migrate the cluster to KRaft with Apache Kafka 3.9 first"
        : key.EndsWith(".command", StringComparison.Ordinal) && IsKey(key[..^".command".Length])
            ? "the image has no shell to run it. Set the value itself"
        : OfConfluentServer().IsMatch(key) ? "only Confluent Server has this feature"
        : key.StartsWith(Leftover, StringComparison.Ordinal)
        && Matters(key[Leftover.Length..], variables)
        && variables[key[Leftover.Length..]] is null
            ? "only Bitnami's image reads it, and the other variables are not for that image. Remove it, or leave out CFG_"
        : meant is not null && Matters(meant, variables) ? $"there is no key {key}: did you mean {meant}?"
        : null;

    // The keys of SASL protect nothing on a node whose listeners do not use it.
    private static bool Matters(string key, KafkaVariables variables) =>
        key.StartsWith("sasl.", StringComparison.Ordinal) && variables["listeners"] is not null
            ? variables.Listeners.Any(static each => each.Protocol.StartsWith("SASL_", StringComparison.Ordinal))
            : OfSecurityOrData().IsMatch(key);

    [GeneratedRegex(@"(^|\.)opts$|^(jmx|log4j|tools\.log4j)\.")]
    private static partial Regex OfJava();

    [GeneratedRegex(@"^ldap\.|^confluent\.(authorizer\.|metadata\.server\.|.*\.schema\.validation$|tier\.enable$)")]
    private static partial Regex OfConfluentServer();

    [GeneratedRegex(
        @"ssl|sasl|auth|acl|super\.users|security|listener|log\.dir|retention\.(ms|minutes|hours|bytes)"
            + @"|cleanup|insync|min\.isr|replication\.factor|unclean"
    )]
    private static partial Regex OfSecurityOrData();
}
