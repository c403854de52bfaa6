using System.Text;
using Moldau.Streams.Bench.Engines;
using Moldau.Streams.Bench.Workloads;

namespace Moldau.Streams.Bench;

/// <summary>Collects the samples, and writes them as Markdown. Ratios are Moldau.Streams divided by the other engine.</summary>
internal sealed class Report(string conditions)
{
    private readonly List<(Query Query, Engine Engine, Sample? Sample)> rows = [];

    public StateSample? State { get; set; }

    /// <summary>Adds a sample; null for a run that has failed.</summary>
    public void Add(Query query, Engine engine, Sample? sample) => rows.Add((query, engine, sample));

    public override string ToString()
    {
        var text = new StringBuilder($"## Stream processing\n\n{conditions}\n");
        if (rows.Count > 0)
        {
            text.Append("\n| query | engine | records | records/s | CPU-µs per record | peak MB | throughput ratio | memory ratio |\n");
            text.Append("|---|---|---:|---:|---:|---:|---:|---:|\n");
            text.AppendJoin(
                "",
                rows.Select(row => $"| {row.Query.Title} | {row.Engine.Title} | {Cells(row.Query, row.Engine, row.Sample)} |\n")
            );
        }

        return State is null ? text.ToString() : $"{text}\n{Table(State)}\n";
    }

    private static string Table(StateSample state)
    {
        double times = (double)state.StateBytes / new StreamsOptions().MemoryBytes;
        return $"""
            | Moldau.Streams with {state.StateBytes / 1e9:F2} GB of state | result |
            |---|---:|
            | State size, as a multiple of `MemoryBytes` | {times:F1}× |
            | Writing new keys (records/s) | {state.Filling.PerSecond:N0} |
            | Reading and replacing random keys (records/s) | {state.Updating.PerSecond:N0} |
            | Peak resident memory (MB) | {state.Updating.PeakMegabytes:N0} |
            | Recovery after `kill -9`, until new output is committed (s) | {state.Restart.TotalSeconds:F1} |
            """;
    }

    private string Cells(Query query, Engine engine, Sample? sample)
    {
        if (sample is null)
            return "**failed** | | | | |";
        string figures = $"{sample.Records:N0} | {sample.PerSecond:N0} | {sample.ProcessorMicroseconds:F2} | {sample.PeakMegabytes:N0}";
        if (engine.Name == Engine.Ours || rows.Find(row => row.Query == query && row.Engine.Name == Engine.Ours).Sample is not { } ours)
            return $"{figures} | |";

        // The default heap grows with the machine, so only a limited one says how much memory Kafka Streams needs.
        string memory = engine is { Name: Engine.Java, HeapMb: null } ? "" : $"{ours.PeakMegabytes / sample.PeakMegabytes:F2}";
        return $"{figures} | {ours.PerSecond / sample.PerSecond:F2} | {memory}";
    }
}
