using System.Globalization;
using Moldau.Client;
using Moldau.Load.Compare.Brokers;
using Moldau.Load.Compare.Cells;
using Moldau.Load.Compare.Wire;
using Moldau.Processes;

namespace Moldau.Load.Compare.Runs;

/// <summary>
/// Runs cells with each contender. Those that can share a broker do: it is started and warmed up once for all their runs, and suspended while
/// the other contender is measured.
/// </summary>
internal sealed class Comparison(IReadOnlyList<Contender> contenders, IReadOnlyList<Cell> cells, CellScale scale, RunLog log)
{
    // The broker that is not suspended.
    private BrokerUnderTest? active;

    /// <param name="runs">How often each cell is measured with each contender.</param>
    public async Task RunAsync(int runs)
    {
        foreach (var together in cells.OfType<ServedCell>().GroupBy(static cell => cell.Kind))
            await ServeAsync(together.Key, [.. together], runs);
        foreach (LifeCell cell in cells.OfType<LifeCell>())
        {
            for (int run = 0; run < runs; run++)
            {
                foreach (Contender contender in RunOrder.Of(contenders, run).Where(each => Runs(each, cell)))
                    await AttemptAsync([cell], contender, run, async () =>
                        log.Add(cell, contender, run, await cell.MeasureAsync(contender, scale), wasCompiling: false)
                    );
            }
        }
    }

    // Cells that have a broker to themselves and need no peer may run the node inside this process, which is not the baseline.
    private static bool Runs(Contender contender, Cell cell) =>
        contender.IsOurs || cell.NeedsPeer || (cell is ServedCell && contender.Program is MoldauProgram);

    private async Task ServeAsync(BrokerKind kind, ServedCell[] together, int runs)
    {
        await using CoreSplit? cores = kind.IsOnOneCore ? await CoreSplit.BeginAsync() : null;
        List<BrokerUnderTest> started = [],
            warm = [];
        try
        {
            foreach (Contender contender in contenders.Where(each => CellsOf(each).Length > 0))
                await AttemptAsync(CellsOf(contender), contender, 0, () => StartAsync(contender, CellsOf(contender)));
            for (int run = 0; run < runs; run++)
            {
                // The last one that was warmed up begins.
                foreach (BrokerUnderTest broker in RunOrder.Of(warm, run + 1))
                foreach (ServedCell cell in CellsOf(broker.Contender))
                    await AttemptAsync([cell], broker.Contender, run, async () =>
                        log.Add(cell, broker.Contender, run, await MeasureUndisturbedAsync(cell, broker), broker.WasCompiling)
                    );
            }
        }
        finally
        {
            active = null;
            foreach (BrokerUnderTest broker in started)
                await broker.DisposeAsync();
        }

        ServedCell[] CellsOf(Contender contender) => [.. together.Where(cell => Runs(contender, cell))];

        async Task StartAsync(Contender contender, ServedCell[] served)
        {
            Console.WriteLine($"{contender.Name}, {kind}");
            await TurnToAsync(null);
            active = await BrokerUnderTest.StartAsync(contender, kind.Tier, kind.Nodes, served[0].OwnBroker, kind.IsEncrypted, cores);
            started.Add(active);
            await Warmup.RunAsync(active, scale, [.. served.Select(static cell => cell.WarmUp).Distinct()]);
            warm.Add(active);
        }
    }

    private async Task TurnToAsync(BrokerUnderTest? next)
    {
        if (active == next)
            return;
        (BrokerUnderTest? former, active) = (active, null);
        await (former?.SuspendAsync() ?? Task.CompletedTask);
        active = next;
        await (next?.ResumeAsync() ?? Task.CompletedTask);
    }

    // While the host gives the processors to others, all figures are theirs: the cell is measured again, and what was disturbed least
    // counts.
    private async Task<double[]> MeasureUndisturbedAsync(ServedCell cell, BrokerUnderTest broker)
    {
        await TurnToAsync(broker);
        (double Disturbed, double[] Values) best = (double.MaxValue, []);
        for (int attempt = 0; attempt < scale.Attempts && best.Disturbed > Limits.StolenPercentMax; attempt++)
        {
            await broker.SettleAsync(scale.DiskCalmWait);
            StolenTime before = StolenTime.Now();
            double[] values = await cell.MeasureAsync(broker, scale);
            double disturbed = StolenTime.Now().PercentSince(before);
            if (disturbed > Limits.StolenPercentMax)
                Console.WriteLine(
                    string.Create(CultureInfo.InvariantCulture, $"{cell.Name}: the host took {disturbed:0.0} % of the processors")
                );
            if (disturbed < best.Disturbed)
                best = (disturbed, values);
        }

        return best.Values;
    }

    // The one place where a load that cannot be carried out, or a broker that fails, becomes a void run.
    private async Task AttemptAsync(Cell[] affected, Contender contender, int run, Func<Task> measure)
    {
        try
        {
            await measure();
        }
        catch (Exception failure) when (IsVoid(failure))
        {
            foreach (Cell cell in affected)
                log.AddVoid(cell, contender, run, failure.Message);
        }
    }

    private static bool IsVoid(Exception failure) =>
        failure
            is ReplayException
                or ProgramFailedException
                or KafkaException
                or System.Net.Sockets.SocketException
                or HttpRequestException
                or IOException
                // A mistake in one cell must not cost the others, which may have taken half an hour.
                or Moldau.Protocol.InvariantViolationException
                or InvalidOperationException
                or TimeoutException
                or OperationCanceledException;
}
