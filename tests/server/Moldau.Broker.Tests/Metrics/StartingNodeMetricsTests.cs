using Moldau.Broker.Tests.Node;

namespace Moldau.Broker.Tests.Metrics;

/// <summary>Tests what can be monitored before a node serves clients, and on nodes without partitions.</summary>
public sealed class StartingNodeMetricsTests
{
    private const int Port = 9404;

    private static readonly (string, string) Listener = ("moldau.metrics.listener", $"node{{id}}:{Port}");

    [Fact]
    public void A_node_that_waits_for_its_quorum_reports_that_there_is_no_active_controller() =>
        ClusterWorld.Run(
            1,
            3,
            0,
            async world =>
            {
                Task starting = world.StartAsync(1);
                await world.World.Driver.Scheduler.Delay(TimeSpan.FromSeconds(10));
                ScrapedMetrics metrics = await ScrapeAsync(world, 1);
                Assert.Equal(1, metrics["kafka_server_kafkaserver_brokerstate"]);
                Assert.Equal(0, metrics["kafka_controller_kafkacontroller_activecontrollercount"]);
                Assert.Equal(-1, metrics["kafka_server_raftmetrics_current_leader"]);
                Assert.Equal(0, metrics["""kafka_log_logmanager_logdirectoryoffline{logDirectory="/data"}"""]);
                Assert.InRange(metrics["""moldau_log_directory_free_bytes{logDirectory="/data"}"""], 1, double.MaxValue);
                await world.StartAllAsync(2, 3);
                await starting;
                Assert.Equal(3, (await ScrapeAsync(world, 1))["kafka_server_kafkaserver_brokerstate"]);
            },
            Listener
        );

    [Fact]
    public void The_disk_of_a_node_that_is_only_a_controller_is_monitored() =>
        ClusterWorld.RunSeparate(
            1,
            static async world =>
                Assert.InRange(
                    (await ScrapeAsync(world, 4))["""moldau_log_directory_free_bytes{logDirectory="/data"}"""],
                    1,
                    double.MaxValue
                ),
            Listener
        );

    [Fact]
    public void A_disk_that_has_only_the_metadata_log_is_monitored() =>
        ClusterWorld.Run(
            1,
            1,
            0,
            static async world =>
            {
                await world.StartWithAsync(1, ("metadata.log.dir", "/metadata"));
                ScrapedMetrics metrics = await ScrapeAsync(world, 1);
                foreach (string directory in (string[])["/data", "/metadata"])
                {
                    Assert.Equal(0, metrics[$$"""kafka_log_logmanager_logdirectoryoffline{logDirectory="{{directory}}"}"""]);
                    Assert.Equal(0, metrics[$$"""moldau_log_directory_full{logDirectory="{{directory}}"}"""]);
                    Assert.InRange(metrics[$$"""moldau_log_directory_free_bytes{logDirectory="{{directory}}"}"""], 1, double.MaxValue);
                }
            },
            Listener
        );

    private static async Task<ScrapedMetrics> ScrapeAsync(ClusterWorld world, int node)
    {
        var http = new HttpClientOfWorld(world.World.Driver.Transport, $"node{node}", Port);
        return new ScrapedMetrics((await http.GetAsync("/metrics")).Body);
    }
}
