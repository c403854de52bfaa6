namespace Moldau.Processes;

/// <summary>Represents the folder, port and configuration of a node.</summary>
/// <param name="Folder">The folder for the data and the properties file. It must hold nothing else.</param>
/// <param name="Port">The loopback port for clients. With a properties file, the controller uses the next port.</param>
public sealed record NodeSetup(string Folder, int Port)
{
    /// <summary>Gets configuration keys that differ from their defaults.</summary>
    public IReadOnlyDictionary<string, string> Settings { get; init; } = new Dictionary<string, string>();

    /// <summary>
    /// Gets whether to start the node with a formatted folder and a properties file, which Apache Kafka can use too. Otherwise Moldau is
    /// started with command-line options only.
    /// </summary>
    public bool ByPropertiesFile { get; init; }

    /// <summary>Gets the minimum level that Moldau logs; null for its default. Without effect with a properties file.</summary>
    public string? LogLevel { get; init; }

    /// <summary>Gets the place of the node in a cluster; null if it is alone.</summary>
    public ClusterSeat? Seat { get; init; }

    /// <summary>Gets the users of SCRAM in a formatted folder, as <c>storage format --add-scram</c> takes them.</summary>
    public IReadOnlyList<string> ScramUsers { get; init; } = [];

    public string DataFolder => Path.Combine(Folder, "data");

    public string PropertiesFile => Path.Combine(Folder, "server.properties");

    public string Bootstrap => $"127.0.0.1:{Port}";

    /// <summary>Gets the cluster id of formatted folders: 16 bytes in URL-safe Base64.</summary>
    public static string ClusterId => "bW9sZGF1LWNvbXBhdC0wMQ";

    /// <summary>Gets the cluster id with which this folder is formatted. A mirror needs two clusters with different ids.</summary>
    public string FormatId { get; init; } = ClusterId;

    /// <summary>Returns the nodes of a new cluster, each with a folder of its own.</summary>
    public static IReadOnlyList<NodeSetup> OfCluster(string folder, int nodes)
    {
        int[] ports = [.. Enumerable.Range(0, nodes).Select(static _ => FreePorts.NextForCluster())];
        return
        [
            .. ports.Select((port, i) => new NodeSetup(Path.Combine(folder, $"{i + 1}"), port) { Seat = new ClusterSeat(i + 1, ports) }),
        ];
    }

    /// <summary>Gets the options of <c>storage format</c> that both programs have.</summary>
    internal IEnumerable<string> FormatOptions =>
        [
            .. Seat is { } seat ? ["--initial-controllers", seat.Voters] : (string[])["--standalone"],
            .. ScramUsers.SelectMany(static user => (string[])["--add-scram", user]),
        ];

    internal void WriteProperties()
    {
        Directory.CreateDirectory(Folder);
        (int node, int replicas, int inSync) = (Seat?.Node ?? 1, Seat?.Replicas ?? 1, Seat?.InSync ?? 1);
        var lines = new List<string>
        {
            "process.roles=broker,controller",
            $"node.id={node}",
            $"listeners=PLAINTEXT://127.0.0.1:{Port},CONTROLLER://127.0.0.1:{Port + 1}",
            $"advertised.listeners=PLAINTEXT://127.0.0.1:{Port}",
            "controller.listener.names=CONTROLLER",
            "inter.broker.listener.name=PLAINTEXT",
            "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT",
            $"controller.quorum.bootstrap.servers={Seat?.Controllers ?? $"127.0.0.1:{Port + 1}"}",
            $"log.dirs={DataFolder}",
            $"offsets.topic.replication.factor={replicas}",
            $"transaction.state.log.replication.factor={replicas}",
            $"transaction.state.log.min.isr={inSync}",
            $"share.coordinator.state.topic.replication.factor={replicas}",
            $"share.coordinator.state.topic.min.isr={inSync}",
        };
        lines.AddRange(Settings.Select(setting => $"{setting.Key}={setting.Value}"));
        File.WriteAllLines(PropertiesFile, lines);
    }
}
