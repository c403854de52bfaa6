using System.Text;
using Moldau.Streams.Bench.Engines;
using Moldau.Streams.Bench.Workloads;

namespace Moldau.Streams.Bench;

/// <summary>Collects the samples, and writes them with their aims as Markdown.</summary>
internal sealed class Report(string conditions)
{
    private const double JavaSpeedAim = 2,
        JavaMemoryAim = 0.3,
        StreamizSpeedAim = 3,
        StateAim = 10,
        RestartSecondsAim = 10,
        RestartStateBytes = 1e9;

    private readonly List<(Query Query, Engine Engine, Sample? Sample)> rows = [];

    public StateSample? State { get; set; }

    /// <summary>Adds a sample; null for a run that has failed.</summary>
    public void Add(Query query, Engine engine, Sample? sample) => rows.Add((query, engine, sample));

    public override string ToString()
    {
        var text = new StringBuilder($"## Stream processing\n\n{conditions}\n");
        if (rows.Count > 0)
        {
            text.Append("\n| query | engine | records | records/s | CPU-µs a record | peak MB | our speed | our memory |\n");
            text.Append("|---|---|---:|---:|---:|---:|---|---|\n");
            text.AppendJoin(
                "",
                rows.Select(row => $"| {row.Query.Title} | {row.Engine.Title} | {Cells(row.Query, row.Engine, row.Sample)} |\n")
            );
        }

        return State is null ? text.ToString() : $"{text}\n{Table(State)}\n";
    }

    private static string Verdict(bool isMet) => isMet ? "met" : "**missed**";

    private static string Table(StateSample state)
    {
        double times = (double)state.StateBytes / new StreamsOptions().MemoryBytes;
        double seconds = state.Restart.TotalSeconds;
        string restart = state.StateBytes < RestartStateBytes ? "needs 1 GB" : Verdict(seconds <= RestartSecondsAim);
        return $"""
            | Moldau.Streams with {state.StateBytes / 1e9:F2} GB of state | result | aim |
            |---|---:|---|
            | State with exact results, as a multiple of `MemoryBytes` | {times:F1}× | ≥ {StateAim}×: {Verdict(times >= StateAim)} |
            | Writing new keys (records/s) | {state.Filling.PerSecond:N0} | |
            | Reading and replacing random keys (records/s) | {state.Updating.PerSecond:N0} | |
            | Peak resident memory (MB) | {state.Updating.PeakMegabytes:N0} | |
            | From the restart after `kill -9` to new committed output (s) | {seconds:F1} | ≤ {RestartSecondsAim}: {restart} |
            """;
    }

    private string Cells(Query query, Engine engine, Sample? sample)
    {
        if (sample is null)
            return "**failed** | | | | |";
        string figures = $"{sample.Records:N0} | {sample.PerSecond:N0} | {sample.ProcessorMicroseconds:F2} | {sample.PeakMegabytes:N0}";
        if (engine.Name == Engine.Ours || rows.Find(row => row.Query == query && row.Engine.Name == Engine.Ours).Sample is not { } ours)
            return $"{figures} | |";
        (double speed, double memory) = (ours.PerSecond / sample.PerSecond, ours.PeakMegabytes / sample.PeakMegabytes);
        if (engine.Name != Engine.Java)
            return $"{figures} | {speed:F2}×, ≥ {StreamizSpeedAim}: {Verdict(speed >= StreamizSpeedAim)} | {memory:F2}×";

        // The default heap grows with the machine, so only a limited one says how much memory Kafka Streams needs.
        string ofMemory = engine.HeapMb is null ? "" : $"{memory:F2}×, ≤ {JavaMemoryAim}: {Verdict(memory <= JavaMemoryAim)}";
        return $"{figures} | {speed:F2}×, ≥ {JavaSpeedAim}: {Verdict(speed >= JavaSpeedAim)} | {ofMemory}";
    }
}
