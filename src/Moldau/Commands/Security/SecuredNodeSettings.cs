namespace Moldau.Commands.Security;

/// <summary>
/// Represents the configuration of a node with encryption, logins and permissions. Clients log in with SCRAM, nodes with their
/// certificates. The text has Kafka's keys only, so that Apache Kafka can use it too.
/// </summary>
internal sealed record SecuredNodeSettings
{
    /// <summary>The mechanism with which clients log in.</summary>
    public const string Mechanism = "SCRAM-SHA-512";

    /// <summary>Gets <c>node.id</c>.</summary>
    public required int Id { get; init; }

    /// <summary>Gets where it listens. With a port for the KRaft quorum, it is a voter. All nodes are brokers.</summary>
    public required NodePorts Ports { get; init; }

    /// <summary>Gets the folder of the node, with its certificate and data.</summary>
    public required string Folder { get; init; }

    /// <summary>Gets <c>controller.quorum.bootstrap.servers</c>.</summary>
    public required string BootstrapServers { get; init; }

    /// <summary>Gets <c>super.users</c>.</summary>
    public required string SuperUsers { get; init; }

    /// <summary>Gets <c>default.replication.factor</c>.</summary>
    public required string Copies { get; init; }

    /// <summary>Gets <c>min.insync.replicas</c>.</summary>
    public required string InSyncCopies { get; init; }

    /// <summary>Returns the text of the file.</summary>
    public string ToText()
    {
        (string host, int port, int brokerPort) = Ports;
        bool isVoter = Ports.Controller is not null;
        string listeners = $"CLIENTS://{host}:{port},NODES://{host}:{brokerPort}",
            clientAuth = "listener.name.nodes.ssl.client.auth=required";
        if (isVoter)
        {
            listeners += $",CONTROLLER://{host}:{Ports.Controller}";
            clientAuth += "\nlistener.name.controller.ssl.client.auth=required";
        }

        return $"""
            process.roles={(isVoter ? "broker,controller" : "broker")}
            node.id={Id}
            log.dirs={Folder}/data
            controller.quorum.bootstrap.servers={BootstrapServers}

            # Clients log in with SCRAM, nodes with their certificates.
            listeners={listeners}
            listener.security.protocol.map=CLIENTS:SASL_SSL,NODES:SSL,CONTROLLER:SSL
            inter.broker.listener.name=NODES
            controller.listener.names=CONTROLLER
            sasl.enabled.mechanisms={Mechanism}
            listener.name.clients.{Mechanism.ToLowerInvariant()}.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required;
            {clientAuth}
            ssl.keystore.type=PEM
            ssl.keystore.location={Folder}/node.pem
            ssl.truststore.type=PEM
            ssl.truststore.location={Folder}/ca.crt

            # What is not allowed is denied.
            authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
            super.users={SuperUsers}

            # A misspelled name is an error, and not a new topic.
            auto.create.topics.enable=false

            default.replication.factor={Copies}
            offsets.topic.replication.factor={Copies}
            transaction.state.log.replication.factor={Copies}
            transaction.state.log.min.isr={InSyncCopies}
            share.coordinator.state.topic.replication.factor={Copies}
            share.coordinator.state.topic.min.isr={InSyncCopies}
            min.insync.replicas={InSyncCopies}

            """;
    }
}
