using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Broker.Configuration;
using Moldau.Broker.Metrics;
using Moldau.Broker.Node;
using Moldau.Broker.Node.Monitoring;
using Moldau.Broker.Tests.Scheduling;
using Moldau.Hosting;
using Moldau.Runtime;
using Moldau.Simulation;

namespace Moldau.Broker.Tests.Metrics;

/// <summary>Tests that a disk that hangs does not end the monitoring, which is needed most then.</summary>
public sealed class HangingDiskTests
{
    [Fact]
    public void Metrics_and_health_are_answered() =>
        Run(
            async (world, hanging) =>
            {
                var metrics = new NodeMetrics();
                metrics.Add([MetricFamily.Gauge("a", "1", "A.", static () => 1)]);
                using var node = new NodeContext(
                    NodeOptions.Parse([new("node.id", "1"), new("log.dirs", "/data")]),
                    world.Driver.Transport,
                    world.Driver.Files,
                    world.Driver.Scheduler,
                    new NodeLogger(NullLogger.Instance),
                    _ => { }
                );
                var health = new NodeHealth(node, isBroker: false, static () => NodeState.Running, static () => []);
                IListener listener = world.Driver.Transport.Listen("driver", 0);
                var monitor = new NodeMonitor(metrics, health.Problems, () => hanging.RunBlocking(static () => { }), hanging);
                IAsyncDisposable server = MonitoringServer.Start(monitor, listener, world.Driver.Scheduler, NullLogger.Instance);
                var http = new HttpClientOfWorld(world.Driver.Transport, "driver", listener.Local.Port);
                long start = world.Driver.Scheduler.Time.GetTimestamp();
                Assert.Equal(1, new ScrapedMetrics((await http.GetAsync("/metrics")).Body)["a"]);
                Assert.InRange(world.Driver.Scheduler.Time.GetElapsedTime(start).TotalSeconds, 0, 10);
                Assert.Equal((200, "ready\n"), await http.GetAsync("/health/ready"));
                await server.DisposeAsync();
                metrics.Dispose();
            }
        );

    [Fact]
    public void A_hanging_directory_delays_one_scrape_and_is_left_out_until_it_answers() =>
        Run(
            async (world, hanging) =>
            {
                var reads = new DirectoryReads(hanging);
                TimeProvider time = world.Driver.Scheduler.Time;
                int begun = 0;
                async Task<IEnumerable<int>> ReadAsync() =>
                    await reads.RunAsync<int>([("/hung", () => ++begun), ("/sound", static () => -1)]);

                long start = time.GetTimestamp();
                Assert.Equal([-1], await ReadAsync());
                Assert.InRange(time.GetElapsedTime(start), Limits.DirectoryReadTime, Limits.DirectoryReadTime + TimeSpan.FromSeconds(1));
                start = time.GetTimestamp();
                Assert.Equal([-1], await ReadAsync());
                Assert.InRange(time.GetElapsedTime(start), TimeSpan.Zero, TimeSpan.FromSeconds(1));
                hanging.Continue();
                await world.Driver.Scheduler.Delay(TimeSpan.FromSeconds(1));
                Assert.Equal([2, -1], await ReadAsync());
            }
        );

    private static void Run(Func<SimulatedWorld, HangingScheduler, Task> scenario)
    {
        using var world = new SimulatedWorld(1);
        world.Run(() => scenario(world, new HangingScheduler(world.Driver.Scheduler, "/hung")));
    }
}
