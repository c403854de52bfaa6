using Moldau.Broker;
using Moldau.Broker.Configuration;
using Moldau.Configuration;
using Moldau.Encodings;

namespace Moldau.Starting.Images;

/// <summary>
/// Runs a broker whose variables name ZooKeeper as a KRaft cluster of one node. Without ZooKeeper it cannot find other brokers, so it is
/// refused if its variables or its data expect any.
/// </summary>
internal sealed class ZooKeeperRules
{
    /// <summary>The reason for refusing ZooKeeper where its metadata may be needed.</summary>
    public const string Unsupported = "ZooKeeper is not supported. Migrate the cluster to KRaft with Apache Kafka 3.9 first";

    private const string Connect = "zookeeper.connect",
        Authorizer = "authorizer.class.name";

    // The first id that Kafka takes from ZooKeeper for a broker without one.
    private const string GeneratedId = "1001";

    private const string ForSeveral = $"For several brokers, remove the variable, and {LoneBroker.Quorum}";

    private readonly KafkaVariables variables;
    private readonly string origin;

    private ZooKeeperRules(KafkaVariables variables, string origin) => (this.variables, this.origin) = (variables, origin);

    /// <summary>Replaces the keys of a broker for ZooKeeper. Returns null for any other node, such as one that migrates.</summary>
    /// <exception cref="ConfigException">The broker is one of several.</exception>
    public static ZooKeeperRules? Apply(KafkaVariables variables)
    {
        if (
            variables[Connect] is null
            || variables["process.roles"] is not null
            || variables["zookeeper.metadata.migration.enable"] is "true"
        )
            return null;
        var rules = new ZooKeeperRules(variables, Array.Find(variables.Settings, static each => each.Key == Connect).Origin);
        rules.RefuseReplication();
        rules.Translate();
        return rules;
    }

    /// <summary>Refuses log directories that a broker with ZooKeeper has written.</summary>
    /// <exception cref="ConfigException">There is one.</exception>
    public void RefuseItsData(NodeOptions node)
    {
        foreach (string directory in node.LogDirs)
        {
            string text = variables.ReadText(Path.Join(directory, "meta.properties")) ?? "";
            if (UnicodeText.IsIntact(text) && PropertiesText.Parse(text).Any(static each => each is { Key: "version", Value: "0" }))
                throw KafkaVariables.Refuse(
                    origin,
                    $"{directory} has data of a broker with ZooKeeper. {Unsupported}, or remove the volume"
                );
        }
    }

    private void RefuseReplication()
    {
        if (new LoneBroker(variables).Replication is { } several)
            throw KafkaVariables.Refuse(
                origin,
                $"ZooKeeper is not supported, so this broker would be alone, but {several} needs several. {ForSeveral}"
            );
    }

    private void Translate()
    {
        // Testcontainers sets the keys of the quorum in both modes. A single node needs no listener for its controller.
        foreach ((string key, _, _) in variables.Settings)
        {
            if (key.Split('.') is ["zookeeper", ..] or ["controller", "quorum", "voters"] or ["controller", "listener", "names"])
                variables.Remove(key);
        }

        variables.Set("process.roles", "broker,controller", origin);
        if (variables["broker.id"] is null or "-1")
            variables.Set("broker.id", variables["node.id"] ?? GeneratedId, origin);
        variables.Set("node.id", variables["broker.id"]!, origin);
        Array.ForEach(BitnamiRules.SetToOne, key => variables.Imply(key, "1", origin));
        if (variables[Authorizer] is "kafka.security.authorizer.AclAuthorizer" or "kafka.security.auth.SimpleAclAuthorizer")
            variables.Set(Authorizer, "org.apache.kafka.metadata.authorizer.StandardAuthorizer", origin);
        if (variables["advertised.listeners"] is null && variables["advertised.host.name"] is { Length: > 0 } host)
        {
            variables.Remove("advertised.host.name");
            variables.Imply("listeners", "PLAINTEXT://:9092", origin);
            variables.Set("advertised.listeners", $"PLAINTEXT://{host}:{variables.Take(KafkaVariables.AdvertisedPort) ?? "9092"}", origin);
        }

        variables.Warnings.Add(
            $"{origin} is ignored: this broker uses KRaft instead of ZooKeeper, and is alone. Other brokers of the same ZooKeeper form "
                + $"clusters of their own, with other topics. {ForSeveral}"
        );
    }
}
