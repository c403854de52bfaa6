using Moldau.Load.Chart;
using Moldau.Load.Compare.Brokers;
using Moldau.Load.Compare.Cells;
using Moldau.Load.Compare.Report;
using Moldau.Load.Compare.Runs;
using Moldau.Load.Startup;
using Moldau.Processes;

namespace Moldau.Load.Compare;

/// <summary>Moldau and Apache Kafka, one after the other, under the same load on the same machine; and a report of it.</summary>
internal static class CompareBench
{
    // What Kafka's own scripts give the server's virtual machine beside its heap.
    internal const string KafkaOptions =
        "-server -XX:MaxGCPauseMillis=20 -XX:InitiatingHeapOccupancyPercent=35 -XX:+ExplicitGCInvokesConcurrent";

    /// <returns>The exit code: 1 when a run is void.</returns>
    public static async Task<int> RunAsync(CompareOptions options)
    {
        IReadOnlyList<Cell> cells = CellCatalog.Chosen(options.Cells, options.Driver);
        KafkaPeer? peer = KafkaPeer.FindAt(options.Peer)?.WithServer(ComparisonTable.KafkaHeap, KafkaOptions);
        if (options.Peer != null && peer == null)
            throw new LoadUsageException($"no Apache Kafka with Java at {options.Peer}");
        string executable = options.Executable ?? await PublishedNode.MakeAsync();
        List<Contender> contenders = [Contender.Moldau(executable)];
        string state = Pressure.Require(options.IsBusyAccepted ? Pressure.Now() : await Pressure.CalmAsync(), options.IsBusyAccepted);
        if (options.Baseline is { } baseline)
            contenders.Add(Contender.Moldau(baseline, isBaseline: true));
        else if (peer != null && !options.IsAlone)
            contenders.Add(Contender.Kafka(peer));

        string commit = Machine.Commit(RepositoryFolder.Root),
            measured = $"{Machine.Describe()}; commit {commit}; {state}{(options.IsQuick ? "; quick: no figure means anything" : "")}",
            table = "";
        var log = new RunLog(options.Runs, results =>
        {
            table = ComparisonTable.Render(results, CellCatalog.All, measured, peer?.Version, options.Baseline);
            if (options.Section is { } section)
                ResultsFile.Write(ResultsChart.ResultsPath, section, table);
        });
        await new Comparison(contenders, cells, options.Scale with { Tools = peer, Executable = executable }, log).RunAsync(options.Runs);
        Console.WriteLine();
        Console.WriteLine(table);
        // Only now, because the table of an unfinished run lacks cells that the chart shows.
        if (options.Section == CellCatalog.Headline)
            ResultsChart.Write();
        return log.HasVoids ? 1 : 0;
    }
}
