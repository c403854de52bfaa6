using System.Diagnostics;
using Moldau.Load.Compare.Brokers;
using Moldau.Load.Compare.Cells;
using Moldau.Load.Compare.Wire;

namespace Moldau.Load.Compare.Runs;

/// <summary>Lets both runtimes compile what the cells will run.</summary>
internal static class Warmup
{
    private const int Partitions = 6,
        Connections = 6,
        Depth = 5;

    // Compilers work in bursts: .NET's waits until no new method has been called for a while.
    private const int RestingRounds = 2;

    /// <summary>
    /// Repeats loads until the broker's JIT compiler rests during two rounds of them in a row, or <see cref="CellScale.WarmupMax"/> has passed.
    /// </summary>
    public static async Task RunAsync(BrokerUnderTest broker, CellScale scale, IReadOnlyList<WarmupLoad> loads)
    {
        long began = Stopwatch.GetTimestamp();
        int resting = 0;
        do
        {
            (var before, TimeSpan used) = (new ThreadUsage(broker.ProcessIds), broker.ProcessorTime);
            foreach (WarmupLoad load in loads)
                await load(broker, scale);
            double share = new ThreadUsage(broker.ProcessIds).CompilingSince(before) / (broker.ProcessorTime - used);
            broker.WasCompiling = share > Limits.CompilerShareAtRest;
            resting = broker.WasCompiling ? 0 : resting + 1;
            Console.WriteLine(
                FormattableString.Invariant(
                    $"  after {Stopwatch.GetElapsedTime(began).TotalSeconds:0} s of warm-up, the compiler has {100 * share:0.0} % of the CPU time"
                )
            );
        } while (resting < RestingRounds && Stopwatch.GetElapsedTime(began) < scale.WarmupMax);
    }

    /// <summary>Writes and reads small requests, small batches and large ones with the replayer.</summary>
    public static async Task ReplayAsync(BrokerUnderTest broker, CellScale scale)
    {
        // Large batches get least of it: they are few, and fill the disk.
        (BatchTemplate Batch, double Part)[] kinds =
        [
            (BatchTemplate.OfCount(1, 100), 0.45),
            (BatchTemplate.OfBytes(8 * 1024, 100), 0.4),
            (BatchTemplate.OfBytes(256 * 1024, 1024), 0.15),
        ];
        for (int i = 0; i < kinds.Length; i++)
        {
            await using TestTopic topic = await TestTopic.CreateAsync(broker, TestTopic.Unique("warmup"), Partitions);
            var ledger = new PartitionLedger(Partitions);
            var budget = RequestBudget.OfTime(scale.Warmup * kinds[i].Part);
            using (
                ProduceLoad load = await ProduceLoad.ConnectAsync(
                    topic,
                    new ProducePlan(kinds[i].Batch, Connections, Depth, -1),
                    ledger,
                    _ => budget
                )
            )
                await ReplayLoop.RunAsync(load.Connections);
            await Readback.RequireAsync(topic, ledger, kinds[i].Batch);
        }
    }
}
