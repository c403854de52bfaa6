using System.Diagnostics;
using HdrHistogram;
using Moldau.Client.Admin;
using Moldau.Load.Compare.Brokers;
using Moldau.Load.Compare.Report;
using Moldau.Load.Compare.Wire;
using Moldau.Processes;

namespace Moldau.Load.Compare.Cells;

/// <summary>Measures a node with console and schema registry: its start, the list of topics, and what a search costs producers.</summary>
internal sealed class ConsoleCell()
    : LifeCell(
        "console",
        "with console and schema registry: as `start`; first page of 10,000 topics; acknowledgement at 1,000 records/s of 1 KiB from 10 producers, acks=all, open loop, while the console searches 10 GB",
        [
            new("ms to the first record"),
            new("MB idle"),
            new("ms for the page of topics"),
            new("p99, with : without search"),
            new("p99 ms with search"),
            new("p99 ms without search"),
            new("MB/s searched"),
        ]
    )
{
    private const int Producers = 10,
        RecordsPerSecond = 1000,
        RecordBytes = 1024,
        SearchedPartitions = 4,
        SearchedBatchBytes = 256 * 1024,
        Rounds = 3,
        TopicsPerRequest = 1000,
        PageRequests = 11;

    public override bool IsDefault => false;

    public override bool NeedsPeer => false;

    public override async Task<double[]> MeasureAsync(Contender contender, CellScale scale)
    {
        int port = FreePorts.NextPair();
        var listeners = new Dictionary<string, string>
        {
            ["moldau.console.listener"] = $"{port}",
            ["moldau.registry.listener"] = $"{port + 1}",
        };
        await using BrokerUnderTest broker = await BrokerUnderTest.StartAsync(contender, Tier, beside: listeners);
        await Task.Delay(scale.Idle);
        double idle = broker.ResidentBytes / 1e6;
        using var browser = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        browser.BaseAddress = new Uri($"http://127.0.0.1:{port}/");
        // The run is void if the registry is not on.
        await browser.GetStringAsync($"http://127.0.0.1:{port + 1}/subjects");
        // The topics come last: the console lists all partitions every ten seconds, which would be in the latencies.
        (double disturbed, double alone, double speed) = await MeasureSearchAsync(broker, browser, scale);
        double page = await MeasureTopicsAsync(broker, browser, scale.Partitions);
        return [broker.Start.TotalMilliseconds, idle, page, disturbed / alone, disturbed, alone, speed];
    }

    private static async Task<(double Disturbed, double Alone, double Speed)> MeasureSearchAsync(
        BrokerUnderTest broker,
        HttpClient browser,
        CellScale scale
    )
    {
        BatchTemplate text = BatchTemplate.OfText(SearchedBatchBytes, RecordBytes),
            one = BatchTemplate.OfCount(1, RecordBytes);
        TestTopic searched = await TestTopic.CreateAsync(broker, "console-searched", SearchedPartitions),
            written = await TestTopic.CreateAsync(broker, "console-written", Producers);
        PartitionLedger filled = new(SearchedPartitions),
            ledger = new(Producers);
        await Filling.WriteAsync(searched, text, filled, scale.FillBytes);
        filled.RequireEnds(await searched.EndsAsync());
        await broker.SettleAsync(scale.DiskCalmWait);

        // The first round is for the just-in-time compiler.
        await AlternateAsync(1);
        (LongHistogram withSearch, LongHistogram withoutSearch, double recordsPerSecond) = await AlternateAsync(Rounds);
        await Readback.RequireAsync(written, ledger, one);
        if (recordsPerSecond <= 0)
            throw new ReplayException("the search has reported no progress");
        double speed = recordsPerSecond * text.Bytes.Length / text.Count / 1e6;
        return (Latencies.Milliseconds(withSearch, 99), Latencies.Milliseconds(withoutSearch, 99), speed);

        async Task<(LongHistogram, LongHistogram, double)> AlternateAsync(int rounds)
        {
            var search = new ConsoleSearch(browser, searched, filled.AcknowledgedIn(0));
            LongHistogram disturbed = Latencies.New(),
                alone = Latencies.New();
            for (int i = 0; i < rounds; i++)
            {
                await SendAsync(written, one, ledger, scale.LatencyTime / Rounds, alone);
                await search.RunWhileAsync(() => SendAsync(written, one, ledger, scale.LatencyTime / Rounds, disturbed));
                // The node continues a search until it fails to send the progress.
                await IdleAsync(broker);
            }

            return (disturbed, alone, search.RecordsPerSecond);
        }
    }

    private static async Task SendAsync(TestTopic topic, BatchTemplate batch, PartitionLedger ledger, TimeSpan time, LongHistogram latency)
    {
        var plan = new ProducePlan(batch, Producers, Limits.OpenLoopDepth, -1)
        {
            PerSecond = RecordsPerSecond,
            Took = (_, took) => latency.RecordValue(took),
        };
        long each = (long)(time.TotalSeconds * RecordsPerSecond / Producers);
        using ProduceLoad load = await ProduceLoad.ConnectAsync(topic, plan, ledger, _ => RequestBudget.OfCount(each));
        await ReplayLoop.RunAsync(load.Connections);
    }

    private static async Task<double> MeasureTopicsAsync(BrokerUnderTest broker, HttpClient browser, int count)
    {
        foreach (NewTopic[] some in Enumerable.Range(0, count).Select(static i => new NewTopic($"many-{i}", 1, 1)).Chunk(TopicsPerRequest))
        foreach (TopicCreation made in await broker.Client.Admin.Topics.CreateAsync(some))
            made.ThrowIfFailed();
        await IdleAsync(broker);
        List<double?> times = [];
        for (int i = 0; i < PageRequests; i++)
        {
            long began = Stopwatch.GetTimestamp();
            string page = await browser.GetStringAsync("topics");
            times.Add(Stopwatch.GetElapsedTime(began).TotalMilliseconds);
            if (!page.Contains("name=many-0", StringComparison.Ordinal))
                throw new ReplayException("the page does not list the topics");
        }

        return Spread.Of(times)!.Median;
    }

    private static async Task IdleAsync(BrokerUnderTest broker)
    {
        long began = Stopwatch.GetTimestamp();
        while (Stopwatch.GetElapsedTime(began) < Limits.Settling)
        {
            TimeSpan before = broker.ProcessorTime;
            await Task.Delay(Limits.IdleStep);
            if (broker.ProcessorTime - before < Limits.IdleStep * Limits.IdleShare)
                return;
        }

        throw new ReplayException($"the node is still busy after {Limits.Settling}");
    }
}
