using Moldau.Client;
using Moldau.Processes;
using Moldau.Testing;

namespace Moldau.Web.Tests.Clusters;

/// <summary>Starts a node for each test, in the process of the tests.</summary>
public sealed class NewMoldau : ClusterSource
{
    /// <inheritdoc/>
    internal override NodeProgram RequireWorker() => ConnectProcess.Of(MoldauCli.Executable);

    /// <inheritdoc/>
    private protected override async Task<(ClientOptions Client, IAsyncDisposable[] Owned)> OpenAsync()
    {
        TestKafka kafka = await TestKafka.StartAsync(new TestKafkaOptions { Configuration = Authorization });
        return (ClientOptions.For(kafka.BootstrapServers), [kafka]);
    }
}
