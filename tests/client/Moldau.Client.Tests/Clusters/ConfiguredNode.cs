using Moldau.Hosting;

namespace Moldau.Client.Tests.Clusters;

/// <summary>A node on loopback with a configuration of its own, such as a required login.</summary>
internal sealed class ConfiguredNode : IAsyncDisposable
{
    private readonly string folder;
    private readonly KafkaServer server;

    private ConfiguredNode(string folder, KafkaServer server) => (this.folder, this.server) = (folder, server);

    public string Bootstrap => server.BootstrapServers;

    /// <summary>Starts a node with one listener.</summary>
    /// <param name="protocol">The security protocol of the listener.</param>
    /// <param name="settings">The keys for it.</param>
    public static async Task<ConfiguredNode> StartAsync(string protocol, Dictionary<string, string> settings)
    {
        string folder = Directory.CreateTempSubdirectory("moldau-client-").FullName;
        settings["listeners"] = $"{protocol}://127.0.0.1:0";
        settings["security.inter.broker.protocol"] = protocol;
        settings["offsets.topic.num.partitions"] = "1";
        return new ConfiguredNode(
            folder,
            await KafkaServer.StartAsync(
                new KafkaServerOptions
                {
                    DataDirectory = folder,
                    Listen = "127.0.0.1:0",
                    Configuration = settings,
                }
            )
        );
    }

    public async ValueTask DisposeAsync()
    {
        await server.DisposeAsync();
        Directory.Delete(folder, recursive: true);
    }
}
