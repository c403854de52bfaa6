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
            Json,
        };
        command.SetAction(static (parsed, _) => RunAsync(parsed));
        return command.WithExamples(
            "moldau security init cluster",
            "moldau security init cluster --cluster kafka1.example:9092,kafka2.example:9092,kafka3.example:9092",
            "moldau security init cluster --add kafka4.example:9092"
        );
    }

    private static async Task<int> RunAsync(ParseResult parsed)
    {
        if (parsed.GetValue(Add) is { } address)
            return await AddAsync(parsed, address);
        var cluster = new SecuredCluster(Path.GetFullPath(parsed.GetValue(Folder)!), parsed.GetValue(Cluster)!, parsed.GetValue(Admin)!);
        await cluster.CreateAsync(OfflineNode.Files, OfflineNode.Scheduler);
        if (parsed.GetValue(Json))
        {
            JsonText.Write(new JsonObject { ["nodes"] = JsonArrays.Of(cluster.NodeFiles), ["admin"] = cluster.AdminFile });
            return ExitCode.Success;
        }

        Console.Out.WriteLine("Start the nodes, each in its own terminal or on its own machine, with its folder in the same place:");
        foreach (string file in cluster.NodeFiles)
            Console.Out.WriteLine($"  moldau start --config {file}");
        Console.Out.WriteLine("Then, as the administrator:");
        Console.Out.WriteLine($"  moldau cluster status --command-config {cluster.AdminFile}");
        return ExitCode.Success;
    }

    private static async Task<int> AddAsync(ParseResult parsed, string address)
    {
        if (parsed.GetResult(Cluster) is { Implicit: false } || parsed.GetResult(Admin) is { Implicit: false })
            throw new UsageException("--add: the cluster has its nodes and administrator; leave out --cluster and --admin");
        var node = new FurtherNode(Path.GetFullPath(parsed.GetValue(Folder)!), address);
        await node.CreateAsync(OfflineNode.Files, OfflineNode.Scheduler);
        if (parsed.GetValue(Json))
        {
            JsonText.Write(
                new JsonObject
                {
                    ["node"] = node.NodeFile,
                    ["user"] = node.User,
                    ["admin"] = node.AdminFile,
                }
            );
            return ExitCode.Success;
        }

        Console.Out.WriteLine("Let the other nodes accept it, as the administrator:");
        Console.Out.WriteLine($"  moldau acl add {node.User} cluster-action,describe cluster --command-config {node.AdminFile}");
        Console.Out.WriteLine("Start it, on its own machine with its folder in the same place, and give it a share of the partitions:");
        Console.Out.WriteLine($"  moldau start --config {node.NodeFile}");
        Console.Out.WriteLine($"  moldau cluster rebalance --command-config {node.AdminFile}");
        return ExitCode.Success;
    }
}
