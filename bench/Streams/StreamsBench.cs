using System.Diagnostics;
using Moldau.Client;
using Moldau.Load;
using Moldau.Load.Compare.Runs;
using Moldau.Processes;
using Moldau.Streams.Bench.Engines;
using Moldau.Streams.Bench.Workloads;

namespace Moldau.Streams.Bench;

/// <summary>Runs the chosen queries in the chosen engines, one at a time on one node.</summary>
internal sealed class StreamsBench(BenchOptions options, string commandLine)
{
    // A heap keeps the speed of Kafka Streams if it gives this share of the speed with the default one. Runs vary by about the rest.
    private const double KeptSpeed = 0.9;

    private static readonly int[] JavaHeapsMb = [64, 128, 256, 512, 1024, 2048];

    private readonly long began = Stopwatch.GetTimestamp();
    private bool hasFailed;

    /// <summary>Returns whether all runs gave the right results.</summary>
    public async Task<bool> RunAsync()
    {
        string folder = Directory.CreateTempSubdirectory("moldau-streams-").FullName;
        try
        {
            var program = new MoldauProgram(MoldauProgram.BuiltExecutable());
            string load = Pressure.Require(Pressure.Now(), isBusyAccepted: true);
            List<Engine> engines = [];
            foreach (string name in options.Engines)
            {
                Say($"preparing {name}");
                engines.Add(await Engine.PrepareAsync(name, options, Directory.CreateDirectory(Path.Combine(folder, name)).FullName));
            }

            var report = new Report(Describe(engines, load));
            await MeasureAsync(program, engines, report, folder);
            Console.WriteLine($"\n{report}");
            return !hasFailed;
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    private string Describe(List<Engine> engines, string load)
    {
        string peers = string.Concat(
            engines.Where(static engine => engine.Details is not null).Select(static engine => $"; {engine.Title} {engine.Details}")
        );
        // The page is published, so it names no folder of this machine.
        string arguments = options.Peer is { } peer ? commandLine.Replace($"--peer {peer}", "--peer $KAFKA_HOME") : commandLine;
        return $"""
            {Machine.Describe()}; commit {Machine.Commit(RepositoryFolder.Root)}; {load}{peers}.
            `dotnet run -c Release --project bench/Streams -- {arguments}`: exactly once, one run of at least {options.Duration.TotalSeconds} s each, with checked results.
            [The method](README.md#streams); [what limits the results](../docs/internals/performance.md#what-limits-stream-processing).
            """;
    }

    private async Task MeasureAsync(MoldauProgram program, List<Engine> engines, Report report, string folder)
    {
        // The files of one run are gone before the next is measured.
        Dictionary<string, string> settings = new() { ["log.segment.delete.delay.ms"] = "0", ["group.initial.rebalance.delay.ms"] = "0" };
        var setup = new NodeSetup(Path.Combine(folder, "node"), FreePorts.NextPair()) { Settings = settings };
        await using NodeProcess node = await NodeProcess.StartedAsync(program, setup, CancellationToken.None);
        await using KafkaClient client = KafkaClient.Create(setup.Bootstrap);
        var measurements = new Measurements(client, setup.Bootstrap, folder);
        foreach (Query query in Query.All.Where(query => options.Queries.Contains(query.Name)))
        {
            foreach (Engine engine in engines)
            {
                await MeasureAsync(measurements, query, engine, report);
                Save(report);
            }
        }

        if (options.Queries.Contains(BenchOptions.State) && engines.Find(static engine => engine.Name == Engine.Ours) is { } ours)
            report.State = await TryAsync("large state", () => measurements.StateAsync(ours, options.Scale));
        Save(report);
    }

    private async Task MeasureAsync(Measurements measurements, Query query, Engine engine, Report report)
    {
        int records = (int)(query.RoundAt(options.Scale) * (engine.Name == Engine.Streamiz ? query.StreamizShare : 1));
        if (records == 0)
            return;
        Sample? usual = await RunAsync(engine, mayFail: false);
        report.Add(query, engine, usual);
        if (usual is null || engine is not { Name: Engine.Java, HeapMb: null })
            return;
        foreach (Engine limited in JavaHeapsMb.Select(engine.WithHeap))
        {
            if (await RunAsync(limited, mayFail: true) is { } sample && sample.PerSecond >= KeptSpeed * usual.PerSecond)
            {
                report.Add(query, limited, sample);
                return;
            }
        }

        Task<Sample?> RunAsync(Engine which, bool mayFail) =>
            TryAsync($"{query.Name} in {which.Title}", () => measurements.QueryAsync(which, query, records, options.Duration), mayFail);
    }

    // After each result, so that a run that is interrupted leaves what it has.
    private void Save(Report report)
    {
        if (options.Results is { } page)
            ResultsFile.Write(page, "streams", report.ToString());
    }

    private async Task<T?> TryAsync<T>(string what, Func<Task<T>> measure, bool mayFail = false)
        where T : class
    {
        Say(what);
        try
        {
            T sample = await measure();
            Say($"  {sample}");
            return sample;
        }
        catch (Exception failure) when (failure is TrialException or KafkaException or IOException or OperationCanceledException)
        {
            hasFailed |= !mayFail;
            Say($"  failed: {failure.Message}");
            return null;
        }
    }

    private void Say(string line) => Console.WriteLine($"{Stopwatch.GetElapsedTime(began):mm\\:ss} {line}");
}
