using System.Diagnostics.Metrics;
using System.Net;
using System.Net.Sockets;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Client.Telemetry.Pushing;
using Moldau.Client.Tests.Clusters;
using Moldau.Protocol;

namespace Moldau.Client.Tests;

/// <summary>The metrics that a client sends to its brokers (KIP-714).</summary>
public sealed class MetricsPushTests
{
    /// <summary>The metrics that the KIP requires, as a node shows them to Prometheus.</summary>
    private const string Required = """
        producer_connection_creation_rate producer_connection_creation_total producer_node_request_latency_avg
        producer_node_request_latency_max producer_produce_throttle_time_avg producer_produce_throttle_time_max
        producer_record_queue_time_avg producer_record_queue_time_max
        consumer_connection_creation_rate consumer_connection_creation_total consumer_node_request_latency_avg
        consumer_node_request_latency_max consumer_poll_idle_ratio_avg consumer_coordinator_rebalance_latency_avg
        consumer_coordinator_rebalance_latency_max consumer_coordinator_rebalance_latency_total consumer_fetch_manager_fetch_latency_avg
        consumer_fetch_manager_fetch_latency_max consumer_coordinator_commit_latency_avg consumer_coordinator_commit_latency_max
        consumer_coordinator_assigned_partitions
        """;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_node_shows_all_required_metrics_of_a_client_and_those_of_the_application()
    {
        string address = FreeAddress();
        await using ConfiguredNode node = await ConfiguredNode.StartAsync("PLAINTEXT", new() { ["moldau.metrics.listener"] = address });
        await using KafkaClient admin = KafkaClient.Create(node.Bootstrap);
        await admin.Admin.Configs.AlterAsync(
            new ConfigResource(ConfigResourceType.ClientMetrics, "all"),
            [new ConfigChange("metrics", ConfigOperation.Set, "*"), new ConfigChange("interval.ms", ConfigOperation.Set, "100")],
            cancellation: Cancellation
        );
        using var shop = new Meter(Names.New("shop"));
        Counter<int> orders = shop.CreateCounter<int>("shop.orders");
        await using KafkaClient client = KafkaClient.Create(
            ClientOptions.For(node.Bootstrap) with
            {
                ClientId = "shop",
                PushedMeters = [shop.Name],
            }
        );
        await using var producer = new Producer(client);
        await using var consumer = new Consumer(client, new ConsumerOptions { GroupId = "billing", OffsetReset = OffsetReset.Earliest });
        consumer.Subscribe(["t"]);
        using var http = new HttpClient();
        HashSet<string> wanted =
        [
            .. Required
                .Split((char[])[' ', '\r', '\n'], StringSplitOptions.RemoveEmptyEntries)
                .Select(static name => $"org_apache_kafka_{name}"),
            "client_shop_orders",
        ];
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
        deadline.CancelAfter(TimeSpan.FromSeconds(60));
        string text = "";
        int rounds = 0;
        while (wanted.Count > 0 && !deadline.IsCancellationRequested)
        {
            await producer.ProduceAsync(new ProducerRecord("t", "x"u8.ToArray()), Cancellation);
            orders.Add(1, new KeyValuePair<string, object?>("country", "cz"));
            await consumer.PollAsync(TimeSpan.FromMilliseconds(50), Cancellation);
            await consumer.CommitAsync(Cancellation);
            text = await http.GetStringAsync(new Uri($"http://{address}/metrics"), Cancellation);
            wanted.RemoveWhere(name => text.Contains($"\n{name}", StringComparison.Ordinal));
            // The time of a rebalance is in one push only, which the next one can replace before it is read.
            if (consumer.Assignment.Count > 0 && ++rounds % 10 == 0 && wanted.Any(IsAboutRebalances))
            {
                await consumer.UnsubscribeAsync(Cancellation);
                consumer.Subscribe(["t"]);
            }
        }

        Assert.Empty(wanted);
        Uuid id = await client.GetInstanceIdAsync(Cancellation);
        Assert.Contains($"client_instance_id=\"{id}\"", text, StringComparison.Ordinal);
        Assert.Contains("country=\"cz\"", text, StringComparison.Ordinal);
        Assert.Contains("group_id=\"billing\"", text, StringComparison.Ordinal);

        static bool IsAboutRebalances(string name) => name.Contains("rebalance", StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_client_that_pushes_no_metrics_has_no_id()
    {
        ClientOptions options = new KafkaProperties([new("enable.metrics.push", "false")]).ApplyTo(ClientOptions.For("127.0.0.1:9092"));
        await using KafkaClient client = KafkaClient.Create(options);
        InvalidOperationException refused = await Assert.ThrowsAsync<InvalidOperationException>(() =>
            client.GetInstanceIdAsync(Cancellation)
        );
        Assert.Contains("enable.metrics.push", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_failed_push_leaves_its_differences_to_the_next_one()
    {
        var sums = new PushedSums();
        Assert.Equal([5, 7, 1, 0], Pushes());

        IEnumerable<double> Pushes()
        {
            foreach ((double total, bool arrives) in ((double, bool)[])[(5, false), (7, true), (8, true), (8, true)])
            {
                sums.Begin();
                yield return sums.TakeDifference("a", total);
                if (arrives)
                    sums.Confirm();
            }
        }
    }

    [Theory]
    [InlineData(ErrorCode.UnknownSubscriptionId, 0)]
    [InlineData(ErrorCode.UnsupportedCompressionType, 0)]
    [InlineData(ErrorCode.TelemetryTooLarge, 60)]
    [InlineData(ErrorCode.ThrottlingQuotaExceeded, 60)]
    [InlineData(ErrorCode.CoordinatorNotAvailable, 60)]
    [InlineData(ErrorCode.InvalidRequest, null)]
    [InlineData(ErrorCode.InvalidRecord, null)]
    public void An_error_decides_when_the_client_asks_again(ErrorCode error, int? seconds) =>
        Assert.Equal(seconds, TelemetryAnswer.PauseAfter(error, TimeSpan.FromMinutes(1))?.TotalSeconds);

    private static string FreeAddress()
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        return $"{socket.LocalEndPoint}";
    }
}
