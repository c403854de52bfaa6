using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace Moldau.Testing.Tests;

/// <summary>Many clusters in one process, one after the other and side by side. They would starve tests with short timeouts.</summary>
[Collection(nameof(ScaleTests))]
[CollectionDefinition(nameof(ScaleTests), DisableParallelization = true)]
public sealed class ScaleTests(ITestOutputHelper output)
{
    [Fact]
    public async Task Two_hundred_clusters_run_side_by_side()
    {
        long begin = Stopwatch.GetTimestamp();
        TestKafka[] clusters = await Task.WhenAll(Enumerable.Range(0, 200).Select(static _ => TestKafka.StartAsync()));
        output.WriteLine($"started after {Stopwatch.GetElapsedTime(begin).TotalSeconds:0.0} s");
        await Task.WhenAll(clusters.Select(static (kafka, i) => kafka.ProduceAsync("numbers", null, $"{i}")));
        TestRecord[] records = await Task.WhenAll(clusters.Select(static kafka => kafka.NextAsync("numbers")));
        Assert.Equal(Enumerable.Range(0, 200).Select(static i => $"{i}"), records.Select(static record => record.Value));
        using (var process = Process.GetCurrentProcess())
            output.WriteLine(
                $"{process.Threads.Count} threads, {process.WorkingSet64 >> 20} MB, {GC.GetTotalMemory(true) >> 20} MB of objects"
            );
        await Task.WhenAll(clusters.Select(static kafka => kafka.DisposeAsync().AsTask()));
        output.WriteLine($"ended after {Stopwatch.GetElapsedTime(begin).TotalSeconds:0.0} s");
    }

    [Fact]
    public async Task A_hundred_clusters_run_one_after_the_other()
    {
        long begin = Stopwatch.GetTimestamp();
        List<double> starts = [];
        for (int i = 0; i < 100; i++)
        {
            long start = Stopwatch.GetTimestamp();
            TimeSpan busy = Environment.CpuUsage.TotalTime;
            await using TestKafka kafka = await TestKafka.StartAsync();
            starts.Add(Stopwatch.GetElapsedTime(start).TotalMilliseconds);
            if (i == 0)
                output.WriteLine(
                    $"the first start took {(Environment.CpuUsage.TotalTime - busy).TotalMilliseconds:0} ms of processor time"
                );
            await kafka.ProduceAsync("orders", "42", "x");
            Assert.Equal("x", (await kafka.NextAsync("orders")).Value);
        }

        TimeSpan took = Stopwatch.GetElapsedTime(begin);
        output.WriteLine($"{took.TotalSeconds:0.0} s; starts: first {starts[0]:0} ms, median {starts.Order().ElementAt(50):0} ms");
    }

    [Fact]
    public async Task Ended_clusters_leave_neither_memory_nor_ports()
    {
        const int Clusters = 8;
        var clocks = new List<WeakReference>();
        for (int i = 0; i < Clusters; i++)
        {
            (WeakReference clock, int[] ports) = await RunAsync();
            clocks.Add(clock);
            foreach (int port in ports)
            {
                using var listener = new TcpListener(IPAddress.Loopback, port);
                listener.Start();
            }
        }

        // Threads of the process may still refer to what they did last.
        Assert.True(
            await Poll.Real.UntilAsync(() => AliveOf(clocks) <= Clusters / 4, TimeSpan.FromMinutes(1)),
            $"{AliveOf(clocks)} are alive"
        );
    }

    [Fact]
    public async Task Ended_nodes_leave_no_timers()
    {
        TestKafka kafka = await TestKafka.StartAsync(nodes: 3);
        kafka.Kill(3);
        await kafka.StopNodeAsync(2);
        Assert.NotEqual(0, kafka.Clock.WaitingTimers);
        await kafka.DisposeAsync();
        Assert.Equal(0, kafka.Clock.WaitingTimers);
    }

    private static int AliveOf(List<WeakReference> clocks)
    {
        GC.Collect();
        return clocks.Count(static clock => clock.IsAlive);
    }

    // A method of its own, so that the test keeps no reference.
    private static async Task<(WeakReference Clock, int[] Ports)> RunAsync()
    {
        await using TestKafka kafka = await TestKafka.StartAsync(nodes: 3);
        await kafka.ProduceAsync("orders", "42", "x");
        await kafka.NextAsync("orders");
        kafka.Kill(3);
        return (
            new WeakReference(kafka.Clock),
            [.. kafka.BootstrapServers.Split(',').Select(static address => int.Parse(address.Split(':')[1], CultureInfo.InvariantCulture))]
        );
    }
}
