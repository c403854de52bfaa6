using Moldau.Client;
using Moldau.Client.Clusters;
using Moldau.Client.Connections;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.KafkaTools;

/// <summary>Implements <c>kafka-broker-api-versions</c>.</summary>
internal static class ApiVersionsTool
{
    private const int JavaHashOfFalse = 1237;

    public static KafkaTool Create() => new("Print the API versions of each broker.", RunAsync, ToolCluster.Server, ToolCluster.Config);

    public static async Task PrintAsync(ToolCluster cluster, IEnumerable<BrokerEndpoint> nodes)
    {
        foreach (BrokerEndpoint node in nodes)
            Console.WriteLine(
                $"{node.Host}:{node.Port} (id: {node.Id} rack: {node.Rack ?? "null"} isFenced: false) -> {await DescribeAsync(cluster, node)}"
            );
    }

    private static async Task<int> RunAsync(ToolLine line)
    {
        await using var cluster = new ToolCluster(line);
        // A single attempt: health checks expect this tool to fail at once.
        await cluster.Client.ConnectAsync();
        IReadOnlyList<BrokerEndpoint> brokers = await cluster.Requests.BrokersAsync(CancellationToken.None);
        if (brokers.Count == 0)
            throw JavaException.Of(ErrorCode.BrokerNotAvailable, "The cluster has no unfenced broker.");
        await PrintAsync(
            cluster,
            HashOrder.Of(brokers, static node =>
                HashOrder.Combine(HashOrder.Hash(node.Host), node.Id, node.Port, HashOrder.Hash(node.Rack), JavaHashOfFalse)
            )
        );
        return ExitCode.Success;
    }

    private static async Task<string> DescribeAsync(ToolCluster cluster, BrokerEndpoint node)
    {
        try
        {
            ApiVersionSet versions = (await cluster.ConnectToAsync(node, CancellationToken.None)).Versions;
            IEnumerable<ApiKey> apis = Enum.GetValues<ApiKey>().Where(IsForClients).Union(versions.Apis.Keys).Order();
            return $"(\n\t{string.Join(",\n\t", apis.Select(api => Describe(api, versions)))}\n)";
        }
        catch (KafkaException e)
        {
            return $"ERROR: {JavaException.Of(e).Text}";
        }
    }

    private static bool IsForClients(ApiKey api) => MessageCatalog.SchemaOfRequest(api)?.Listeners?.Contains("broker") == true;

    private static string Describe(ApiKey api, ApiVersionSet versions)
    {
        if (!versions.Apis.TryGetValue(api, out VersionRange range))
            return $"{api}({(int)api}): UNSUPPORTED";
        string offered = range.Lowest == range.Highest ? $"{range.Lowest}" : $"{range.Lowest} to {range.Highest}";
        if (MessageCatalog.SchemaOfRequest(api)?.Versions is not { } ours)
            return $"UNKNOWN({(int)api}): {offered}";
        string usable =
            ours.Highest < range.Lowest ? "unusable: node too new"
            : range.Highest < ours.Lowest ? "unusable: node too old"
            : $"usable: {Math.Min(ours.Highest, range.Highest)}";
        return $"{api}({(int)api}): {offered} [{usable}]";
    }
}
