using System.Globalization;
using System.Text.RegularExpressions;
using Moldau.Broker.Configuration;
using Moldau.Configuration;
using Moldau.Hosting.Services;
using Moldau.Metadata.Configuration;

namespace Moldau.Starting.Images;

/// <summary>
/// Sorts out the variables that set no key. Compose files are full of them, so they stop a start only if they concern security or data,
/// and ask for something that is not in force anyway.
/// </summary>
internal static partial class VariableChecks
{
    private const string Hours = "log.retention.hours";

    // By precedence.
    private static readonly (string Key, long Ms)[] RetentionUnits =
    [
        ("log.retention.ms", 1),
        ("log.retention.minutes", 60_000),
        (Hours, 3_600_000),
    ];

    private static readonly string[] OfUsers = ["KAFKA_CLIENT_USERS", "KAFKA_CLIENT_USERS_FILE", "KAFKA_BROKER_USER"];

    /// <summary>Removes the harmless ones.</summary>
    /// <exception cref="ConfigException">There are others.</exception>
    public static void Run(KafkaVariables variables)
    {
        List<string> ofJava = [],
            unknown = [];
        List<ConfigException> refused = [];
        Dictionary<string, string> all = variables.Settings.ToDictionary(static each => each.Key, static each => each.Value);
        foreach ((string key, string value, string origin) in variables.Settings)
        {
            if ((KafkaVariables.IsKey(key) && !IsClientKeyOfListener(key)) || StoreOptions.IsPluginKey(key, all))
                continue;
            variables.Remove(key);
            (string? reason, bool stops) = Judge(key, value, variables);
            string name = origin.StartsWith("KAFKA_", StringComparison.Ordinal) ? origin : $"{key} in {origin}";
            if (stops)
                refused.Add(KafkaVariables.Refuse(name, reason!));
            else if (reason is not null)
                variables.Warnings.Add($"{name} is ignored: {reason}");
            else
                (OfJava().IsMatch(key) ? ofJava : unknown).Add(name);
        }

        if (refused.Count > 0)
            throw ConfigException.Together(refused);
        // The node reads the JAAS file that this one names.
        ofJava.Remove("KAFKA_OPTS");
        if (ofJava.Count > 0)
            variables.Warnings.Add($"{string.Join(", ", ofJava)}: for Java, and ignored");
        if (unknown.Count > 0)
            variables.Warnings.Add($"{string.Join(", ", unknown)}: for no key of a Kafka 4 node, and ignored");
        WarnIfOpen(variables);
    }

    // Bitnami's image starts with such files, and they are common.
    private static void WarnIfOpen(KafkaVariables variables)
    {
        string[] ofControllers = variables.ListOf("controller.listener.names");
        string[] protocols =
        [
            .. from each in variables.Listeners
            where !ofControllers.Contains(each.Listener, StringComparer.OrdinalIgnoreCase)
            select each.Protocol,
        ];
        if (Array.Find(OfUsers, variables.Has) is not { } users || protocols.Length == 0 || protocols.Any(IsSasl))
            return;
        // With TLS, certificates may be required instead.
        string result = protocols.Contains("PLAINTEXT", StringComparer.OrdinalIgnoreCase)
            ? ", so the broker is open without a password"
            : "";
        variables.Warnings.Add($"{users} has no effect: no listener for clients has SASL{result}");
    }

    // Returns no reason for a variable that has nothing to do with a key.
    private static (string? Reason, bool Stops) Judge(string key, string value, KafkaVariables variables)
    {
        bool Stops(string meant) => Matters(meant, variables) && !IsInForce(meant, value, variables);
        if (key is "zookeeper.connect" or $"{KafkaVariables.OnlyForBitnami}zookeeper.connect")
            return (ZooKeeperRules.Unsupported, true);
        if (key.EndsWith(".command", StringComparison.Ordinal) && KafkaVariables.IsKey(key[..^".command".Length]))
            return ("the node has no shell to run it. Set the value itself, or use the image moldau-kafka with its own command", true);
        if (IsClientKeyOfListener(key))
            return ("sasl.mechanism is a key of clients. A listener has sasl.enabled.mechanisms", false);
        if (OfConfluentServer().IsMatch(key))
            return ("only Confluent Server has this feature", true);
        if (After(KafkaVariables.OnlyForBitnami, key) is { } prefixed)
            return (
                "only Bitnami's image reads it, and the other variables are not for that image. Remove it, or leave out CFG_",
                variables[prefixed] is null && Stops(prefixed)
            );
        if (After(KafkaVariables.NotForBitnami, key) is { } plain)
            return ("other variables are for Bitnami's image, which does not read this one. Remove it, or write KAFKA_CFG_", Stops(plain));
        if (ConfigCatalog.Topic.TryGet(key, out ConfigKey? ofTopics) && ofTopics.BrokerKeys is [var ofNodes, ..])
            return ($"{key} is a key of topics: did you mean {ofNodes}?", Stops(ofNodes));
        if (ForeignKeys.LikelyMeant(key, BuiltInServices.Keys) is { } near)
            return ($"did you mean the key {near}?", Stops(near));
        return InFamilyOfSecurityOrData().IsMatch(key) && !AsksNothingOfNodes().IsMatch(key) && value is not ("" or "false")
            ? ($"it concerns security or data, and there is no key {key}", true)
            : (null, false);
    }

    private static bool IsClientKeyOfListener(string key) => key.Split('.') is ["listener", "name", _, "sasl", "mechanism"];

    private static string? After(string prefix, string key) =>
        key.StartsWith(prefix, StringComparison.Ordinal) ? key[prefix.Length..] : null;

    // The keys of SASL protect nothing on a node whose listeners do not use it.
    private static bool Matters(string key, KafkaVariables variables) =>
        key.StartsWith("sasl.", StringComparison.Ordinal) && variables["listeners"] is not null
            ? variables.Listeners.Any(static each => IsSasl(each.Protocol))
            : OfSecurityOrData().IsMatch(key);

    private static bool IsSasl(string protocol) => protocol.StartsWith("SASL_", StringComparison.Ordinal);

    private static bool IsInForce(string key, string value, KafkaVariables variables)
    {
        if (!RetentionUnits.Any(unit => unit.Key == key))
            return value == (variables[key] ?? (BuiltInServices.Keys.TryGet(key, out ConfigKey? known) ? known.DefaultText : null) ?? "");
        string inForce = RetentionUnits.Select(static unit => unit.Key).FirstOrDefault(name => variables[name] is not null, Hours);
        return MsOf(key, value) is { } ms && ms == MsOf(inForce, variables[inForce] ?? RetentionKeys.LogRetentionHours.DefaultText);
    }

    private static long? MsOf(string key, string? text) =>
        long.TryParse(text, CultureInfo.InvariantCulture, out long number)
            ? Math.Max(-1, number * Array.Find(RetentionUnits, unit => unit.Key == key).Ms)
            : null;

    [GeneratedRegex(@"(^|\.)opts$|^(jmx|log4j|tools\.log4j)\.")]
    private static partial Regex OfJava();

    [GeneratedRegex(@"^ldap\.|^confluent\.(authorizer\.|metadata\.server\.|.*\.schema\.validation$|tier\.enable$)")]
    private static partial Regex OfConfluentServer();

    [GeneratedRegex(
        @"ssl|sasl|auth|acl|super\.users|security|listener|log\.dir|retention\.(ms|minutes|hours|bytes)"
            + @"|cleanup|compaction\.lag|insync|min\.isr|replication\.factor|unclean"
    )]
    private static partial Regex OfSecurityOrData();

    [GeneratedRegex(@"^(authoriz\w+|authenticat\w+|acls?|ssl|sasl|(log\.)?(retention|cleanup))(\.|$)")]
    private static partial Regex InFamilyOfSecurityOrData();

    // The login of a client, the files that the images read only for a TLS listener, and how often retention runs.
    [GeneratedRegex(@"^sasl\.(mechanisms?|user(name)?|password)$|^ssl\..*\.(filename|credentials)$|\.(check|interval)\.|\.opts$")]
    private static partial Regex AsksNothingOfNodes();
}
