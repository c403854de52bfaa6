using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Protocol;

namespace Moldau.KafkaTools;

/// <summary>Implements <c>kafka-cluster</c>.</summary>
internal static class ClusterTool
{
    private static readonly ToolOption Id = new("id|i ID", "The id of the node.");

    public static KafkaTool Create() =>
        new(
            "Show the id and the nodes of a cluster, and unregister nodes.",
            RunAsync,
            new("bootstrap-server|b HOST:PORT,...", ToolCluster.Server.Help),
            new("bootstrap-controller|C HOST:PORT,...", ToolCluster.Controller.Help),
            new("command-config|c FILE", ToolCluster.Config.Help),
            new("config FILE", "The old name of --command-config.")
        )
        {
            Commands =
            [
                new("cluster-id", "Print the cluster id."),
                new(
                    "list-endpoints",
                    "Print the addresses of the nodes.",
                    new ToolOption("include-fenced-brokers", "Include fenced brokers.")
                ),
                new("api-versions", "Print the API versions of each node."),
                new("unregister", "Remove the registration of a broker.", Id),
                new("unregister-controller", "Remove the registration of a controller.", Id),
            ],
        };

    private static async Task<int> RunAsync(ToolLine line)
    {
        string command = line.Command,
            file = line.AtMostOneOf("config", "command-config") ?? "command-config";
        line.Excludes("include-fenced-brokers", "bootstrap-controller");
        if (file == "config")
            Console.WriteLine("Option --config has been deprecated and will be removed in a future version. Use --command-config instead.");
        await using var cluster = new ToolCluster(line, ToolProperties.Read(line, file));
        await cluster.ConnectAsync("listNodes");
        switch (command)
        {
            case "cluster-id":
                Console.WriteLine($"Cluster ID: {(await cluster.DescribeAsync()).ClusterId}");
                break;
            case "list-endpoints":
                await ListEndpointsAsync(cluster, line.Has("include-fenced-brokers"));
                break;
            case "api-versions":
                await ApiVersionsTool.PrintAsync(cluster, (await cluster.DescribeAsync()).Brokers.OrderBy(static node => node.Id));
                break;
            default:
                await UnregisterAsync(cluster, ToolLine.ParseNumber<int>(line.Required("id"), "--id"), isBroker: command == "unregister");
                break;
        }

        return ExitCode.Success;
    }

    private static async Task UnregisterAsync(ToolCluster cluster, int id, bool isBroker)
    {
        try
        {
            await (isBroker ? cluster.Admin.Cluster.UnregisterBrokerAsync(id) : cluster.Admin.Cluster.UnregisterControllerAsync(id));
            Console.WriteLine($"{(isBroker ? "Broker" : "Controller")} {id} is no longer registered.");
        }
        catch (KafkaException e) when (e.Code == ErrorCode.UnsupportedVersion)
        {
            Console.WriteLine($"The target cluster does not support the {(isBroker ? "broker" : "controller")} unregistration API.");
        }
    }

    private static async Task ListEndpointsAsync(ToolCluster cluster, bool includesFenced)
    {
        ClusterDescription described = await cluster.DescribeAsync();
        BrokerEndpoint[] nodes = HashOrder.Of(described.Brokers.Concat(includesFenced ? described.Fenced : []), static node => node.Id);
        var table = new ToolTable<BrokerEndpoint>(nodes);
        table.Fixed("ID", 10, static node => node.Id);
        table.Growing("HOST", 0, static node => node.Host);
        table.Fixed("PORT", 10, static node => node.Port);
        table.Fixed("RACK", nodes.Max(static node => node.Rack?.Length) ?? 10, static node => node.Rack ?? "null");
        if (!cluster.UsesControllers)
            table.Fixed("STATE", 10, node => described.Fenced.Contains(node) ? "fenced" : "unfenced");
        table.Fixed("ENDPOINT_TYPE", 15, _ => cluster.UsesControllers ? "controller" : "broker");
        table.Print();
    }
}
