using System.CommandLine;

namespace Moldau.Commands.Benchmarks;

/// <summary><c>moldau bench produce</c>.</summary>
internal static class BenchProduceCommand
{
    public static Command Create()
    {
        Command command = BenchOptions.AddTo(
            new Command("produce", "Measure how many records one producer can write, and how long a delivery takes under that load.")
        );
        command.Add(BenchOptions.DataMax);
        return Session
            .SetAction(command, RunAsync)
            .WithExamples(
                "moldau bench produce",
                "moldau bench produce --payload text -X compression.type=lz4 -X acks=1",
                "moldau bench produce --partitions 12 --replication-factor 3 -c min.insync.replicas=2 --json"
            );
    }

    private static async Task<int> RunAsync(Session session)
    {
        (TimeSpan warmUp, TimeSpan measured) = BenchOptions.TimesOf(session.Parsed);
        int recordBytes = BenchOptions.RecordBytesOf(session.Parsed, least: 1);
        long recordsMax = Math.Max(1, BenchOptions.DataMaxOf(session.Parsed) / recordBytes);
        var latencies = new LatencyHistogram();
        await using BenchTopic topic = await BenchTopic.CreateAsync(session);
        await using var load = new RecordLoad(session, topic, recordBytes);
        // The first half of the data at most, so that something is left to measure.
        (long before, _) = await load.RunAsync(warmUp, recordsMax / 2, latencies: null);
        (long records, TimeSpan took) = await load.RunAsync(measured, recordsMax - before, latencies);
        var report = new BenchReport("produce");
        report.AddThroughput(records, recordBytes, took);
        report.AddLatency("delivery", latencies);
        if (await topic.StoredBytesAsync() is { } stored)
            report.AddStored(stored / Math.Max(1, before + records));
        report.Write(session.Json);
        return ExitCode.Success;
    }
}
