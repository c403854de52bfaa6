using System.Globalization;
using Moldau.Client;
using Moldau.Load.Compare.Brokers;
using Moldau.Load.Compare.Cells;
using Moldau.Load.Compare.Wire;
using Moldau.Processes;

namespace Moldau.Load.Compare.Runs;

/// <summary>Runs cells with each contender: those that share a broker together, the others one by one.</summary>
internal sealed class Comparison(IReadOnlyList<Contender> contenders, IReadOnlyList<Cell> cells, CellScale scale, RunLog log)
{
    /// <param name="runs">How often each cell is measured with each contender.</param>
    /// <param name="onRun">Told after each run how many there were: a long comparison that is broken off keeps what it has.</param>
    public async Task RunAsync(int runs, Action<int> onRun)
    {
        for (int run = 0; run < runs; run++)
        {
            foreach (
                IGrouping<(FlushTier Tier, int Nodes), ServedCell> together in cells
                    .OfType<ServedCell>()
                    .GroupBy(cell => (cell.Tier, cell.Nodes))
            )
            foreach (Contender contender in RunOrder.Of(contenders, run))
                await ServeAsync(contender, together.Key, [.. together.Where(cell => contender.IsOurs || cell.NeedsPeer)], run);
            foreach (LifeCell cell in cells.OfType<LifeCell>())
            foreach (Contender contender in RunOrder.Of(contenders, run).Where(each => each.IsOurs || cell.NeedsPeer))
                await AttemptAsync(cell, contender, run, () => cell.MeasureAsync(contender, scale));
            onRun(run + 1);
        }
    }

    private async Task ServeAsync(Contender contender, (FlushTier Tier, int Nodes) how, ServedCell[] served, int run)
    {
        if (served.Length == 0)
            return;
        Console.WriteLine($"{contender.Name}, {how.Tier.Describe()}, {how.Nodes} node{(how.Nodes == 1 ? "" : "s")}");
        try
        {
            await using BrokerUnderTest broker = await BrokerUnderTest.StartAsync(contender, how.Tier, how.Nodes);
            await Warmup.RunAsync(broker, scale.Warmup);
            foreach (ServedCell cell in served)
                await AttemptAsync(cell, contender, run, () => MeasureUndisturbedAsync(cell, broker));
        }
        catch (Exception failure) when (IsVoid(failure))
        {
            foreach (ServedCell cell in served)
                log.AddVoid(cell, contender, run, failure.Message);
        }
    }

    // While the host gives the processors to others, all figures are theirs: the cell is measured again, and what was disturbed least
    // counts.
    private async Task<double[]> MeasureUndisturbedAsync(ServedCell cell, BrokerUnderTest broker)
    {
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
    private async Task AttemptAsync(Cell cell, Contender contender, int run, Func<Task<double[]>> measure)
    {
        try
        {
            log.Add(cell, contender, run, await measure());
        }
        catch (Exception failure) when (IsVoid(failure))
        {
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
