using System.Runtime.InteropServices;
using Moldau.Load.Chart;
using Moldau.Load.Cloud.Cells;
using Moldau.Load.Cloud.Rig;
using Moldau.Load.Compare;
using Moldau.Load.Compare.Report;
using Moldau.Load.Compare.Runs;
using Moldau.Load.Startup;
using Moldau.Processes;

namespace Moldau.Load.Cloud;

/// <summary>Measures Moldau and then Apache Kafka on volumes and links like those of a cloud.</summary>
internal sealed class CloudBench(CloudOptions options, Region region, CloudReport report)
{
    // A cluster that needs longer to recover from a cell is replaced.
    private static readonly TimeSpan Recovery = TimeSpan.FromSeconds(8);

    /// <returns>The exit code: 1 if a cell is void or has failed.</returns>
    public static async Task<int> RunAsync(CloudOptions options)
    {
        KafkaPeer peer = (options.Peer == null ? KafkaPeer.Find() : KafkaPeer.FindAt(options.Peer))?.WithServer(
            ComparisonTable.KafkaHeap,
            CompareBench.KafkaOptions
        )
            ?? throw new LoadUsageException(
                "the cloud needs Java, and Apache Kafka for its clients: name its folder with --peer or KAFKA_HOME"
            );
        OrderedDictionary<string, NodeProgram[]> brokers = await BrokersAsync(options, peer);
        string state = Pressure.Require(options.IsBusyAccepted ? Pressure.Now() : await Pressure.CalmAsync(), options.IsBusyAccepted);
        var report = new CloudReport(options.Cells, [.. brokers.Keys]);
        using var interruption = new CancellationTokenSource();
        using PosixSignalRegistration interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, Unwind),
            terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Unwind);
        using Region region = await Region.CreateAsync(peer, interruption.Token);
        foreach ((string broker, NodeProgram[] programs) in brokers)
            for (var cells = new Queue<CloudCell>(options.Cells); cells.Count > 0; interruption.Token.ThrowIfCancellationRequested())
                await new CloudBench(options, region, report).UseClusterAsync(broker, programs, cells);
        Publish(options, report, state);
        return report.HasPassed ? 0 : 1;

        // Exiting at once would leave the loop devices behind.
        void Unwind(PosixSignalContext signal)
        {
            signal.Cancel = true;
            interruption.Cancel();
        }
    }

    private static async Task<OrderedDictionary<string, NodeProgram[]>> BrokersAsync(CloudOptions options, KafkaPeer peer)
    {
        OrderedDictionary<string, NodeProgram[]> brokers = [];
        NodeProgram[] kafka = [peer, peer, peer];
        if (options.Only != "kafka")
        {
            var moldau = new MoldauProgram(options.Executable ?? await PublishedNode.MakeAsync());
            string title = $"Moldau ({Machine.Commit(RepositoryFolder.Root)}){(options.KafkaNodes > 0 ? " mixed with Kafka" : "")}";
            brokers[title] = [.. Enumerable.Repeat(moldau, kafka.Length - options.KafkaNodes), .. kafka[..options.KafkaNodes]];
        }

        if (options.Only != "moldau")
            brokers[$"Apache Kafka {peer.Version}"] = kafka;
        return brokers;
    }

    private static void Publish(CloudOptions options, CloudReport report, string state)
    {
        (double latencyMs, double iops, double bandwidth) = options.Volume;
        string verdict = options.IsSoak
            ? $" The soak of {options.SoakMinutes} minutes has **{(report.HasPassed ? "passed" : "failed")}**."
            : "";
        string limits = options.Cells.All(static cell => cell.Volume is not null)
            ? ""
            : $", {latencyMs} ms, {iops:#,0} IOPS and {bandwidth} MB/s";
        string details =
            $"{Machine.Describe()}; {state}. Volumes with {options.FileSystem}{limits}; "
            + $"{options.RoundTripMs} ms between hosts.{verdict}\n\n{report.Details()}";
        Console.WriteLine($"\n{details}");
        if (options.Section is { } section)
            ResultsFile.Write(ResultsChart.ResultsPath, section, details);
    }

    /// <summary>Starts a cluster for the first cell, and takes cells from the queue while the cluster suits them and is healthy.</summary>
    private async Task UseClusterAsync(string broker, NodeProgram[] programs, Queue<CloudCell> cells)
    {
        (int Nodes, string FileSystem, bool HasJournalVolume) shape = ShapeOf(cells.Peek());
        VolumeLimits? own = cells.Peek().Volume;
        await using var cluster = new CloudCluster(
            region,
            options with
            {
                Volume = own ?? options.Volume,
                HasJournalVolume = shape.HasJournalVolume,
            }
        );
        await cluster.StartAsync(programs[..shape.Nodes], shape.FileSystem);
        while (await TryMeasureAsync(broker, cluster, cells.Dequeue()))
        {
            await cluster.SlowDownAsync(1);
            if (
                !cells.TryPeek(out CloudCell? next)
                || ShapeOf(next) != shape
                || (own ?? next.Volume) is not null
                || !await cluster.HealAsync(Recovery)
            )
                return;
        }
    }

    private (int Nodes, string FileSystem, bool HasJournalVolume) ShapeOf(CloudCell cell) =>
        (cell.Nodes, cell.FileSystem ?? options.FileSystem, cell.HasJournalVolume || options.HasJournalVolume);

    private async Task<bool> TryMeasureAsync(string broker, CloudCluster cluster, CloudCell cell)
    {
        try
        {
            if (cell.NeedsWarmup)
                await cluster.WarmUpAsync();
            await cluster.SlowDownAsync(options.Slowness ?? 1);
            Reading[] readings = await cell.MeasureAsync(cluster);
            report.Add(cell, broker, readings);
            Say(string.Join("; ", readings.Select(static each => $"{each.Name}: {CloudReport.Show(each)}")));
            return true;
        }
        catch (ProgramFailedException failure)
        {
            Say($"void, and --logs may tell why: {failure.Message}");
            return false;
        }

        void Say(string text) => Console.WriteLine($"{DateTime.Now:HH:mm:ss} {broker}, {cell.Name}: {text}");
    }
}
