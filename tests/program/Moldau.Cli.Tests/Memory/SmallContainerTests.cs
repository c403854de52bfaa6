using System.Globalization;
using System.Net.Http.Headers;
using System.Text;
using Moldau.Client;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Processes;

namespace Moldau.Cli.Tests.Memory;

/// <summary>
/// Runs the program with the heap of a small container. <c>MOLDAU_MINUTES</c> is how long the test with three nodes goes on after each load
/// has run once.
/// </summary>
[Trait("category", "long")]
public sealed class SmallContainerTests(ITestOutputHelper output)
{
    private const string Orders = "orders";

    // Compiled code and threads still grow a little after the warm-up.
    private const int DriftMebibytes = 24;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("compaction")]
    [InlineData("unread responses")]
    [InlineData("inflating batches")]
    [InlineData("paused cold consumers")]
    [InlineData("stalled requests")]
    public async Task A_node_with_256_MiB_carries(string load)
    {
        await using LimitedCluster cluster = await LimitedCluster.StartAsync(1, 256, hasServices: false, Token);
        var loads = new HeavyLoads(cluster, Token);
        var time = TimeSpan.FromSeconds(3);
        try
        {
            await (
                load switch
                {
                    "compaction" => loads.CompactAsync(),
                    "unread responses" => loads.LeaveUnreadAsync(time),
                    "inflating batches" => InflateThriceAsync(loads),
                    "paused cold consumers" => loads.PinCacheAsync(time),
                    _ => loads.StallRequestsAsync(time),
                }
            );
            cluster.AssertUnharmed();
            output.WriteLine($"{load}: {cluster.ResidentMebibytes()[0]} MiB resident");
        }
        finally
        {
            ShowWarnings(cluster);
        }
    }

    [Fact]
    public async Task Three_nodes_with_512_MiB_and_all_services_carry_all_loads_at_once()
    {
        var length = TimeSpan.FromMinutes(
            double.Parse(Environment.GetEnvironmentVariable("MOLDAU_MINUTES") ?? "2", CultureInfo.InvariantCulture)
        );
        await using LimitedCluster cluster = await LimitedCluster.StartAsync(3, 512, hasServices: true, Token);
        try
        {
            await PrepareOrdersAsync(cluster);
            AssertFlat(await CarryAsync(cluster, length));
            cluster.AssertUnharmed();
        }
        finally
        {
            ShowWarnings(cluster);
        }
    }

    private static async Task InflateThriceAsync(HeavyLoads loads)
    {
        for (int i = 0; i < 3; i++)
            await loads.InflateAsync();
    }

    private static async Task PrepareOrdersAsync(LimitedCluster cluster)
    {
        await cluster.CreateAsync(Orders, 3, Token, ("min.insync.replicas", "2"));
        await using (var producer = new Producer(cluster.Client))
            await producer.ProduceAsync(Order(0), Token);
        string[] create = ["table", "create", Orders, "--to", Path.Combine(cluster.Lake, Orders), "--bootstrap", cluster.Bootstrap];
        (await ChildProcess.RunAsync(MoldauCli.Executable, create, token: Token)).Succeeded();
    }

    private static ProducerRecord Order(int id) => new(Orders, Encoding.UTF8.GetBytes($$"""{"id":{{id}}}"""));

    // Returns samples of the resident memory of the nodes. A round that has begun is finished, so that each load is checked.
    private async Task<List<Sample>> CarryAsync(LimitedCluster cluster, TimeSpan length)
    {
        using var over = CancellationTokenSource.CreateLinkedTokenSource(Token);
        var loads = new HeavyLoads(cluster, Token);
        var hold = TimeSpan.FromSeconds(15);
        List<Sample> samples = [];
        int firstRounds = 0;
        await Task.WhenAll(
            RepeatAsync("compactions", 60, loads.CompactAsync),
            RepeatAsync("unread responses", 1, () => loads.LeaveUnreadAsync(hold)),
            RepeatAsync("inflating batches", 3, loads.InflateAsync),
            RepeatAsync("paused cold consumers", 1, () => loads.PinCacheAsync(hold)),
            RepeatAsync("stalled requests", 1, () => loads.StallRequestsAsync(hold)),
            RepeatAsync("visits of the services", 2, () => VisitAsync(cluster)),
            RepeatAsync("samples", 2, () =>
                Task.Run(() => samples.Add(new Sample(Volatile.Read(ref firstRounds) == 0, cluster.ResidentMebibytes())), Token)
            ),
            BehaveAsync(cluster, over.Token)
        );
        return samples;

        async Task RepeatAsync(string name, int pauseSeconds, Func<Task> round)
        {
            int rounds = 0;
            Interlocked.Increment(ref firstRounds);
            try
            {
                for (; !over.IsCancellationRequested; rounds++)
                {
                    await round();
                    if (rounds == 0 && Interlocked.Decrement(ref firstRounds) == 0)
                        over.CancelAfter(length);
                    await Task.Delay(TimeSpan.FromSeconds(pauseSeconds), over.Token)
                        .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
                }
            }
            finally
            {
                // The first failure ends the test.
                await over.CancelAsync();
                output.WriteLine($"{name}: {rounds} rounds");
            }
        }
    }

    private static async Task VisitAsync(LimitedCluster cluster)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        using var schema = new StringContent(
            """{"schema":"\"string\""}""",
            new MediaTypeHeaderValue("application/vnd.schemaregistry.v1+json")
        );
        using HttpResponseMessage registered = await http.PostAsync(
            $"{cluster.UrlOf("moldau.registry.listener")}/subjects/notes/versions",
            schema,
            Token
        );
        registered.EnsureSuccessStatusCode();
        await http.GetStringAsync($"{cluster.UrlOf("moldau.console.listener")}/records?topic={Orders}", Token);
        Assert.Contains(
            "moldau_memory_used_bytes",
            await http.GetStringAsync($"{cluster.UrlOf("moldau.metrics.listener")}/metrics", Token),
            StringComparison.Ordinal
        );
    }

    // Writes with acks=all, and reads each record back in a group. Any error is an exception.
    private async Task BehaveAsync(LimitedCluster cluster, CancellationToken over)
    {
        await using KafkaClient client = KafkaClient.Create(cluster.Bootstrap);
        await using var producer = new Producer(client);
        await using var consumer = new Consumer(client, new ConsumerOptions { GroupId = "billing", OffsetReset = OffsetReset.Earliest });
        consumer.Subscribe([Orders]);
        HashSet<string> read = [];
        TimeSpan slowest = default;
        int written = 1;
        for (; !over.IsCancellationRequested; written++)
        {
            long began = TimeProvider.System.GetTimestamp();
            await producer.ProduceAsync(Order(written), Token);
            slowest = TimeSpan.FromTicks(Math.Max(slowest.Ticks, TimeProvider.System.GetElapsedTime(began).Ticks));
            await PollAsync(TimeSpan.FromMilliseconds(50));
            await Task.Delay(TimeSpan.FromMilliseconds(50), Token);
        }

        for (int i = 0; i < 30 && read.Count < written; i++)
            await PollAsync(TimeSpan.FromSeconds(1));
        output.WriteLine($"the well-behaved client has written {written} records, the slowest in {slowest.TotalMilliseconds:F0} ms");
        Assert.Equal(written, read.Count);

        async Task PollAsync(TimeSpan timeout)
        {
            foreach (ConsumedRecord record in await consumer.PollAsync(timeout, Token))
                Assert.True(read.Add(Encoding.UTF8.GetString(record.Value.Span)), $"offset {record.Offset} was read twice");
        }
    }

    // The first round of a load takes the memory that it needs: the first compaction, for example, adds a key map to every replica. After
    // that the memory rises and falls with the rounds, so the second half is compared with the peak before it.
    private void AssertFlat(List<Sample> samples)
    {
        int half = samples.Count(static sample => sample.IsWarm) / 2;
        Assert.True(half > 0, "the run is too short");
        for (int node = 0; node < samples[0].Mebibytes.Length; node++)
        {
            long[] series = [.. samples.Select(sample => sample.Mebibytes[node])];
            (long earlier, long last) = (series.SkipLast(half).Max(), (long)series.TakeLast(half).Average());
            output.WriteLine(
                $"node {node + 1}: at most {earlier} MiB until the middle, {last} MiB on average after it, peak {series.Max()} MiB"
            );
            Assert.InRange(series.Max(), 0, 512);
            Assert.InRange(last, 0, earlier + DriftMebibytes);
        }
    }

    private void ShowWarnings(LimitedCluster cluster)
    {
        string[] notable = ["memory", "cache", "error", "exception"];
        foreach (
            string line in cluster
                .Lines.Where(line => notable.Any(word => line.Contains(word, StringComparison.OrdinalIgnoreCase)))
                .Take(40)
        )
            output.WriteLine(line);
    }

    private sealed record Sample(bool IsWarm, long[] Mebibytes);
}
