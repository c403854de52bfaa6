using System.Collections.Concurrent;
using System.Net.Http.Json;
using Moldau.Operations.Connectors;
using Moldau.Processes;
using Moldau.Protocol;

namespace Moldau.Web.Tests.Clusters;

/// <summary>
/// Runs a console and a real Connect worker with a file sink that fails until <see cref="RepairAsync"/>. The cause of the failure contains a password.
/// </summary>
internal sealed class FailedSink : IAsyncDisposable
{
    public const string Name = "shop <1>",
        Topic = "sales",
        Password = "hunter2";

    private readonly int port = FreePorts.NextPair();
    private readonly ConcurrentQueue<string> orders = [];
    private ConnectProcess? worker;

    private FailedSink() { }

    public ConsoleCluster Cluster { get; private set; } = null!;

    /// <summary>Gets the address of the connector's page.</summary>
    public static string Address { get; } = $"connector?name={Uri.EscapeDataString(Name)}";

    /// <summary>Gets the last segments of the requests with which the console has changed something.</summary>
    public IEnumerable<string> Orders => orders;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    /// <summary>Starts everything, and waits until the console shows the failure. The sink is one record behind.</summary>
    public static async Task<FailedSink> StartAsync(ClusterSource clusters)
    {
        var sink = new FailedSink();
        NodeProgram program = clusters.RequireWorker();
        var connect = new ConnectApi($"127.0.0.1:{sink.port}", TimeSpan.FromMinutes(1), TimeProvider.System, new OrderLog(sink.orders));
        sink.Cluster = await clusters.StartWithRegistryAsync(new ConsoleOptions { Connect = connect });
        try
        {
            await sink.FailAsync(program);
            return sink;
        }
        catch
        {
            await sink.DisposeAsync();
            throw;
        }
    }

    /// <summary>Deletes the record at which the sink fails.</summary>
    public Task RepairAsync() =>
        Cluster.Client.Admin.Partitions.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [new(Topic, 0)] = 1 }, Cancellation);

    /// <summary>Stops the worker.</summary>
    public Task StopAsync() => worker!.StopAsync();

    public async ValueTask DisposeAsync()
    {
        if (worker is not null)
        {
            await worker.StopAsync();
            await worker.DisposeAsync();
        }

        await Cluster.DisposeAsync();
    }

    private async Task FailAsync(NodeProgram program)
    {
        await Cluster.CreateTopicAsync(Topic);
        await Cluster.ProduceAsync(Topic, "1", Password);
        await Cluster.CommitAsync($"connect-{Name}", Topic, 0);
        worker = await ConnectProcess.StartAsync(program, Cluster.Bootstrap, port, Cancellation);
        Dictionary<string, string> config = new()
        {
            ["connector.class"] = "org.apache.kafka.connect.file.FileStreamSinkConnector",
            ["topics"] = Topic,
            ["file"] = Path.Combine(worker.Folder, "sales.txt"),
            // Both workers quote a text that is no time.
            ["transforms"] = "time",
            ["transforms.time.type"] = "org.apache.kafka.connect.transforms.TimestampConverter$Value",
            ["transforms.time.target.type"] = "unix",
            ["transforms.time.format"] = "yyyy",
            ["vault.password"] = Password,
        };
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        string address = $"{worker.Url}/connectors/{Uri.EscapeDataString(Name)}/config";
        using HttpResponseMessage answer = await http.PutAsJsonAsync(address, config, Cancellation);
        Assert.True(answer.IsSuccessStatusCode, await answer.Content.ReadAsStringAsync(Cancellation));
        await Cluster.Browser.UntilAsync(Address, "task 0failed");
    }

    private sealed class OrderLog(ConcurrentQueue<string> orders) : DelegatingHandler(new SocketsHttpHandler { UseProxy = false })
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            if (request.Method != HttpMethod.Get)
                orders.Enqueue(request.RequestUri!.Segments[^1]);
            return base.SendAsync(request, cancellationToken);
        }
    }
}
