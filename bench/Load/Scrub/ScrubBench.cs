using System.Diagnostics;
using System.Globalization;
using System.Text;
using Microsoft.Win32.SafeHandles;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Producing;
using Moldau.Load.Compare.Runs;
using Moldau.Processes;

namespace Moldau.Load.Scrub;

/// <summary>
/// Measures the scrubber and a repair. Nodes 1 and 2 of three have a large partition. Only node 1 scrubs, because all nodes share one disk;
/// it leads the large partition, and has the only replica of the one whose latency is measured.
/// </summary>
internal sealed class ScrubBench(ScrubOptions options, MoldauProgram program, NodeProcess[] nodes)
{
    private const string Large = "large",
        Hot = "hot";
    private const int ValueBytes = 1024;

    // The ids of lines in the log of a node.
    private const int PassEnded = 860,
        DamageSeen = 900,
        Repaired = 1071,
        PassRequested = 1078;

    private static readonly TimeSpan LongestWait = TimeSpan.FromMinutes(10);

    private readonly StringBuilder rows = new();

    private string[] Segments =>
        [.. Directory.EnumerateFiles(Path.Join(nodes[0].Setup.DataFolder, $"{Large}-0"), "*.log").Order(StringComparer.Ordinal)];

    public static async Task RunAsync(ScrubOptions options)
    {
        var program = new MoldauProgram(options.Executable ?? await PublishedNode.MakeAsync());
        string folder = Directory.CreateTempSubdirectory("moldau-load-").FullName;
        Dictionary<string, string> settings = new() { ["moldau.scrub.interval.ms"] = "0" };
        NodeProcess[] nodes =
        [
            .. NodeSetup.OfCluster(folder, 3).Select(setup => new NodeProcess(program, setup with { Settings = settings })),
        ];
        var bench = new ScrubBench(options, program, nodes);
        try
        {
            await bench.MeasureAsync();
        }
        finally
        {
            foreach (NodeProcess node in nodes)
                await node.DisposeAsync();
            Directory.Delete(folder, recursive: true);
        }

        string table = $"""
            ## Scrubbing and repair

            {Machine.Describe()}; commit {Machine.Commit(RepositoryFolder.Root)}.
            `dotnet run -c Release --project bench/Load -- scrub`: three nodes on one disk, a partition with two replicas and batches of 256 KiB, not in the page cache. Each p99 is the median of six intervals.

            | | result |
            |---|---:|
            {bench.rows}
            """;
        if (options.Results is { } page)
            ResultsFile.Write(Path.Combine(RepositoryFolder.Root, page), "scrub", table);
    }

    // Returns the time of the next line of a node that contains a text.
    private static async Task<long> SaidAsync(NodeProcess node, string text)
    {
        var said = new TaskCompletionSource<long>(TaskCreationOptions.RunContinuationsAsynchronously);
        node.Said += Listen;
        try
        {
            return await said.Task.WaitAsync(LongestWait);
        }
        catch (TimeoutException)
        {
            throw new ProgramFailedException($"a node has not said \"{text}\":\n{node.Log}");
        }
        finally
        {
            node.Said -= Listen;
        }

        void Listen(string line)
        {
            if (line.Contains(text, StringComparison.Ordinal))
                said.TrySetResult(Stopwatch.GetTimestamp());
        }
    }

    private async Task MeasureAsync()
    {
        Task ready = Task.WhenAll(nodes.Select(static node => SaidAsync(node, "Moldau is ready")));
        Array.ForEach(nodes, static node => node.Start());
        await ready;
        await using KafkaClient client = KafkaClient.Create(nodes[0].Setup.Bootstrap);
        await FillAsync(client);
        await MeasureSpeedAsync();
        await MeasureLatencyAsync(client);
        await MeasureRepairAsync();
    }

    private async Task FillAsync(KafkaClient client)
    {
        Dictionary<string, string> configs = new() { ["min.insync.replicas"] = "1" };
        int[][] two =

            [
                [1, 2],
            ],
            one =

            [
                [1],
            ];
        await client.Admin.Topics.CreateAsync([
            new NewTopic(Large) { Assignment = two, Configs = configs },
            new NewTopic(Hot) { Assignment = one, Configs = configs },
        ]);
        byte[] value = new byte[ValueBytes];
        new Random(1).NextBytes(value);
        await using var producer = new Producer(client, new ProducerOptions { BatchBytes = 256 * 1024 });
        for (long i = 0; i < options.Bytes / ValueBytes; i++)
            await producer.EnqueueAsync(new ProducerRecord(Large, value));
        await producer.FlushAsync();
        Disk.Settle();
    }

    private async Task MeasureSpeedAsync()
    {
        Disk.Forget(Segments);
        byte[] buffer = new byte[1 << 20];
        long bytes = 0;
        var reading = Stopwatch.StartNew();
        foreach (string segment in Segments)
        {
            using SafeFileHandle file = File.OpenHandle(segment, share: FileShare.ReadWrite, options: FileOptions.SequentialScan);
            for (long start = bytes; RandomAccess.Read(file, buffer, bytes - start) is > 0 and int read; )
                bytes += read;
        }

        reading.Stop();
        Disk.Forget(Segments);
        TimeSpan scrubbing = await BetweenAsync(PassRequested, PassEnded);
        Row($"Plain sequential read of the segments, {bytes / 1e9:0.0} GB (MB/s)", $"{bytes / 1e6 / reading.Elapsed.TotalSeconds:0}");
        Row("Scrubbing without a rate limit (MB/s)", $"{bytes / 1e6 / scrubbing.TotalSeconds:0}");
        Row("… as a share of the plain read", $"{reading.Elapsed / scrubbing * 100:0} %");
    }

    // In the order A B B A, three times. A pass cannot be stopped, but one at a byte a second replaces it. The median leaves out the
    // intervals in which the disk of a virtual machine stalls.
    private async Task MeasureLatencyAsync(KafkaClient client)
    {
        await using var producer = new Producer(client, new ProducerOptions { Linger = TimeSpan.Zero });
        var record = new ProducerRecord(Hot, new byte[ValueBytes]);
        await PacedLoad.MeasureAsync(producer, record, options.LatencyTime);
        List<double> without = [],
            with = [];
        for (int interval = 0; interval < options.LatencyIntervals; interval++)
        {
            bool scrubs = interval % 4 is 1 or 2;
            await StartPassAsync(scrubs ? [] : ["--rate", "1"]);
            double[] latencies = await PacedLoad.MeasureAsync(producer, record, options.LatencyTime);
            (scrubs ? with : without).Add(latencies[latencies.Length * 99 / 100]);
        }

        Row("Produce p99 at 500 records/s, without scrubbing (ms)", $"{Median(without):0.00}");
        Row("… while the node scrubs at the default rate", $"{Median(with) / Median(without):0.00}×");

        static double Median(List<double> values) => values.Order().Skip((values.Count - 1) / 2).Take(2 - (values.Count % 2)).Average();
    }

    // The pass goes on without a limit during the repair.
    private async Task MeasureRepairAsync()
    {
        using (SafeFileHandle file = File.OpenHandle(Segments[0], FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite))
        {
            byte[] one = new byte[1];
            long position = RandomAccess.GetLength(file) / 2;
            RandomAccess.Read(file, one, position);
            one[0] ^= 1;
            RandomAccess.Write(file, one, position);
        }

        Disk.Settle();
        Disk.Forget([.. Segments, .. Directory.EnumerateFiles(Path.Join(nodes[1].Setup.DataFolder, $"{Large}-0"), "*.log")]);
        Row("One bad batch on the leader, from detection to repair (s)", $"{(await BetweenAsync(DamageSeen, Repaired)).TotalSeconds:0.00}");
    }

    // Starts a pass without a limit, and returns the time between two lines of node 1.
    private async Task<TimeSpan> BetweenAsync(int firstId, int lastId)
    {
        Task<long> first = SaidAsync(nodes[0], $"[{firstId}]"),
            last = SaidAsync(nodes[0], $"[{lastId}]");
        await StartPassAsync("--rate", "unlimited");
        return Stopwatch.GetElapsedTime(await first, await last);
    }

    // The command exits with 1 if the pass has found the damage already.
    private async Task StartPassAsync(params string[] rate)
    {
        string[] arguments = ["cluster", "scrub", "--broker", "1", "--no-wait", .. rate, "--bootstrap", nodes[0].Setup.Bootstrap];
        if (await ChildProcess.RunAsync(program.Executable, arguments) is { Output: "" } failed)
            failed.Succeeded();
    }

    private void Row(string what, FormattableString result)
    {
        string row = $"| {what} | {result.ToString(CultureInfo.InvariantCulture)} |";
        rows.AppendLine(row);
        Console.WriteLine(row);
    }
}
