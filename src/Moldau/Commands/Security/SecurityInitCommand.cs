using System.CommandLine;
using System.Text.Json.Nodes;
using Moldau.Commands.Storage;
using Moldau.Operations;
using Moldau.Operations.Formats;
using Moldau.Output;

namespace Moldau.Commands.Security;

/// <summary><c>moldau security init</c>.</summary>
internal static class SecurityInitCommand
{
    private static readonly Argument<string> Folder = new("DIR")
    {
        Description = "An empty or new directory; with --add, that of the cluster.",
    };
    private static readonly Option<string> Cluster = new("--cluster")
    {
        Description = "The addresses of the nodes for clients.",
        HelpName = "HOST:PORT,...",
        DefaultValueFactory = static _ => "127.0.0.1:9092,127.0.0.1:9093,127.0.0.1:9094",
    };

    private static readonly Option<string> Admin = new("--admin")
    {
        Description = "The name of the first administrator.",
        HelpName = "USER",
        DefaultValueFactory = static _ => "admin",
    };
    private static readonly Option<string?> Add = new("--add")
    {
        Description = "Instead of a new cluster, prepare a further node for the one in DIR. The address of the node for clients.",
        HelpName = "HOST:PORT",
    };
    private static readonly Option<string?> Metrics = Port("--metrics", "Serve metrics and health over HTTP, without authentication.");
    private static readonly Option<string?> WebConsole = Port("--console", "Serve the web console over HTTPS.");
    private static readonly Option<string?> Registry = Port("--registry", "Serve the schema registry over HTTPS.");
    private static readonly Option<string?> BrokerPort = Port(
        "--broker-port",
        "The port for other brokers; by default that for clients + 5000."
    );
    private static readonly Option<string?> ControllerPort = Port(
        "--controller-port",
        "The port for the KRaft quorum; by default that for clients + 10000."
    );
    private static readonly Option<string?> Store = new("--store")
    {
        Description = "An object store, as for 'moldau start'. Turns on tiered storage, and a backup with a generated secret.",
        HelpName = "URL",
    };
    private static readonly Option<string[]> Sets = new("--set")
    {
        Description = "Add a key to the configuration of the nodes, such as the credentials of the object store. Repeatable.",
        HelpName = "KEY=VALUE",
    };
    private static readonly Option<bool> Json = new("--json") { Description = "Write JSON." };

    public static Command Create()
    {
        var command = new Command(
            "init",
            "Prepare a cluster with TLS, mutual TLS (mTLS) between nodes, authentication (SASL) and authorization (ACLs): a CA, certificates, configurations, formatted directories and a first administrator."
        )
        {
            Folder,
            Cluster,
            Admin,
            Add,
            Metrics,
            WebConsole,
            Registry,
            Store,
            BrokerPort,
            ControllerPort,
            Sets,
            Json,
        };
        command.SetAction(static (parsed, _) => RunAsync(parsed));
        return command.WithExamples(
            "moldau security init cluster",
            "moldau security init cluster --cluster kafka1.example:9092,kafka2.example:9092,kafka3.example:9092",
            "moldau security init cluster --metrics 9404 --console 8443 --registry 8081 --store s3://bucket/prod",
            "moldau security init cluster --add kafka4.example:9092"
        );
    }

    private static Option<string?> Port(string name, string description) =>
        new(name) { Description = $"{description} Nodes on one host count up from it, unless it is a list.", HelpName = "PORT,..." };

    private static PortChoice PortsOf(ParseResult parsed) =>
        new(
            parsed.GetValue(BrokerPort),
            parsed.GetValue(ControllerPort),
            parsed.GetValue(Metrics),
            parsed.GetValue(WebConsole),
            parsed.GetValue(Registry)
        );

    private static async Task<int> RunAsync(ParseResult parsed)
    {
        if (parsed.GetValue(Add) is { } address)
            return await AddAsync(parsed, address);
        NodePorts[] nodes = NodePorts.OfCluster(parsed.GetValue(Cluster)!, PortsOf(parsed));
        var further = new FurtherSettings(parsed.GetValue(Store), parsed.GetValue(Sets)!);
        var cluster = new SecuredCluster(Path.GetFullPath(parsed.GetValue(Folder)!), nodes, parsed.GetValue(Admin)!, further);
        await cluster.CreateAsync(OfflineNode.Files, OfflineNode.Scheduler);
        if (parsed.GetValue(Json))
        {
            JsonText.Write(
                WithServers(new JsonObject { ["nodes"] = JsonArrays.Of(cluster.NodeFiles), ["admin"] = cluster.AdminFile }, nodes)
            );
            return ExitCode.Success;
        }

        Console.Out.WriteLine("Start the nodes, each in its own terminal or on its own machine, with its folder in the same place:");
        foreach (string file in cluster.NodeFiles)
            Console.Out.WriteLine($"  moldau start --config {file}");
        Console.Out.WriteLine("Then, as the administrator:");
        Console.Out.WriteLine($"  moldau cluster status --command-config {cluster.AdminFile}");
        WriteServers(nodes);
        if (cluster.SecretFile is { } secret)
            Console.Out.WriteLine($"Keep a copy of {secret} outside the cluster: a restore needs it for the users.");
        return ExitCode.Success;
    }

    private static IEnumerable<(string Name, string[] Urls)> ServersOf(NodePorts[] nodes) =>
        from server in ((string Name, Func<NodePorts, string?> UrlOf)[])
            [
                ("metrics", static node => node.MetricsUrl),
                ("console", static node => node.ConsoleUrl),
                ("registry", static node => node.RegistryUrl),
            ]
        where server.UrlOf(nodes[0]) is not null
        select (server.Name, nodes.Select(node => server.UrlOf(node)!).ToArray());

    private static JsonObject WithServers(JsonObject result, params NodePorts[] nodes)
    {
        foreach ((string name, string[] urls) in ServersOf(nodes))
            result[name] = JsonArrays.Of(urls);
        return result;
    }

    private static void WriteServers(params NodePorts[] nodes)
    {
        foreach ((string name, string[] urls) in ServersOf(nodes))
            Console.Out.WriteLine($"The {name} will be at {string.Join(", ", urls)}");
    }

    private static async Task<int> AddAsync(ParseResult parsed, string address)
    {
        if (parsed.GetResult(Cluster) is { Implicit: false } || parsed.GetResult(Admin) is { Implicit: false })
            throw new UsageException("--add: the cluster has its nodes and administrator; leave out --cluster and --admin");
        if (parsed.GetValue(Store) is not null || parsed.GetValue(ControllerPort) is not null)
            throw new UsageException(
                "--add: the node is a broker with the cluster's object store; leave out --store and --controller-port"
            );
        string path = Path.GetFullPath(parsed.GetValue(Folder)!);
        using IDisposable? turn = ClusterFolder.Lock(path);
        var folder = new ClusterFolder(path);
        NodePorts ports = NodePorts.OfFurther(address, PortsOf(parsed), folder.Nodes);
        var node = new FurtherNode(folder, ports, new FurtherSettings(null, parsed.GetValue(Sets)!));
        await node.CreateAsync(OfflineNode.Files, OfflineNode.Scheduler);
        if (parsed.GetValue(Json))
        {
            var result = new JsonObject
            {
                ["node"] = node.NodeFile,
                ["user"] = node.User,
                ["admin"] = node.AdminFile,
            };
            JsonText.Write(WithServers(result, ports));
            return ExitCode.Success;
        }

        Console.Out.WriteLine("Let the other nodes accept it, as the administrator:");
        Console.Out.WriteLine($"  moldau acl add {node.User} cluster-action,describe cluster --command-config {node.AdminFile}");
        Console.Out.WriteLine("Start it, on its own machine with its folder in the same place, and give it a share of the partitions:");
        Console.Out.WriteLine($"  moldau start --config {node.NodeFile}");
        Console.Out.WriteLine($"  moldau cluster rebalance --command-config {node.AdminFile}");
        WriteServers(ports);
        return ExitCode.Success;
    }
}
