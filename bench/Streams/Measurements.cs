using System.Diagnostics;
using Moldau.Client;
using Moldau.Client.Producing;
using Moldau.Streams.Bench.Engines;
using Moldau.Streams.Bench.Workloads;

namespace Moldau.Streams.Bench;

/// <summary>Represents how an engine has processed records. The peak of its resident memory is that of its whole life.</summary>
internal sealed record Sample(int Records, TimeSpan Time, TimeSpan ProcessorTime, long PeakBytes)
{
    public double PerSecond => Records / Time.TotalSeconds;

    public double ProcessorMicroseconds => ProcessorTime.TotalMicroseconds / Records;

    public double PeakMegabytes => PeakBytes / 1e6;

    public override string ToString() =>
        $"{Records:N0} records in {Time.TotalSeconds:F1} s, {PerSecond:N0}/s, {ProcessorMicroseconds:F2} CPU-µs each, {PeakMegabytes:N0} MB";
}

/// <summary>Represents a run with large state: its filling, reads and writes of random keys, and the restart after a kill.</summary>
internal sealed record StateSample(Sample Filling, Sample Updating, TimeSpan Restart)
{
    public long StateBytes => (long)Filling.Records * LargeState.ValueBytes;

    public override string ToString() => $"filling: {Filling}; updating: {Updating}; restart: {Restart.TotalSeconds:F1} s";
}

/// <summary>Carries out single measurements on a broker.</summary>
internal sealed class Measurements(KafkaClient client, string bootstrap, string folder)
{
    // Ten times StreamsOptions.MemoryBytes in values alone.
    private const int StateKeys = 1_350_000,
        KeysPerUpdate = 10;

    // In the past, but not beyond the retention of changelogs. On a full hour, so that windows have the same records in each run.
    private readonly long startMs = (DateTimeOffset.UtcNow - Durations.WholeInput).ToUnixTimeMilliseconds() / 3_600_000 * 3_600_000;

    /// <summary>Measures rounds of a query until they have taken a time together, after half a round for start, rebalance and JIT.</summary>
    public async Task<Sample> QueryAsync(Engine engine, Query query, int records, TimeSpan duration)
    {
        string id = $"{query.Name}_{engine.Name}{engine.HeapMb}";
        await using var trial = new Trial(client, id, query.Create(startMs));
        await trial.CreateTopicsAsync();
        await trial.WriteInputAsync(records / 2);
        using EngineProcess process = Start(engine, query.Name, id);
        await trial.DrainsAsync(process);
        (int measured, TimeSpan time, TimeSpan usedBefore) = (0, TimeSpan.Zero, process.ProcessorTime);
        do
        {
            time += (await MeasureAsync(trial, process, records)).Time;
            measured += records;
        } while (time < duration);

        // The CPU time includes what an engine does between the rounds, such as compactions.
        var sample = new Sample(measured, time, process.ProcessorTime - usedBefore, process.PeakBytes);
        await trial.CheckOutputAsync();
        return sample;
    }

    /// <summary>Fills a store and updates it. Then kills the process amid further updates, and starts it again.</summary>
    public async Task<StateSample> StateAsync(Engine engine, double scale)
    {
        const string Name = "state";
        int keys = (int)(StateKeys * scale),
            updates = keys / KeysPerUpdate;
        await using var trial = new Trial(client, Name, new LargeState(startMs, keys));
        await trial.CreateTopicsAsync();
        Sample filling,
            updating;
        using (EngineProcess killed = Start(engine, Name, Name))
        {
            filling = await MeasureAsync(trial, killed, keys);
            updating = await MeasureAsync(trial, killed, updates);
            long progress = await trial.ProgressAsync();
            await trial.WriteInputAsync(updates);
            await trial.PassesAsync(killed, progress + (updates / 2));
        }

        // The restart finds work even if the kill came late. A commit that was under way ends meanwhile.
        await trial.WriteInputAsync(updates / 10);
        await Task.Delay(TimeSpan.FromMilliseconds(200));
        // An offset may also pass the two markers of each partition, without any output.
        long before = await trial.ProgressAsync() + (2 * Trial.Partitions);
        long began = Stopwatch.GetTimestamp();
        using EngineProcess restarted = Start(engine, Name, Name);
        await trial.PassesAsync(restarted, before);
        TimeSpan restart = Stopwatch.GetElapsedTime(began);
        await trial.DrainsAsync(restarted);
        await trial.CheckOutputAsync();
        return new StateSample(filling, updating, restart);
    }

    private static async Task<Sample> MeasureAsync(Trial trial, EngineProcess process, int records)
    {
        Transaction input = await trial.PrepareInputAsync(records);
        TimeSpan usedBefore = process.ProcessorTime;
        await input.CommitAsync();
        long began = Stopwatch.GetTimestamp();
        await trial.DrainsAsync(process);
        return new Sample(records, Stopwatch.GetElapsedTime(began), process.ProcessorTime - usedBefore, process.PeakBytes);
    }

    private EngineProcess Start(Engine engine, string query, string id) => new(engine, query, id, bootstrap, Path.Combine(folder, id));
}
