using Moldau.Load;
using Moldau.Load.Chart;
using Moldau.Load.Cloud;
using Moldau.Load.Compare;
using Moldau.Load.Compare.Runs;
using Moldau.Load.Mirrors;
using Moldau.Load.Partitions;
using Moldau.Load.Requests;
using Moldau.Load.Scrub;
using Moldau.Load.Sinks;
using Moldau.Load.Startup;
using Moldau.Load.Tables;
using Moldau.Load.Tier;
using Moldau.Processes;

// dotnet run -c Release --project bench/Load -- startup --peer $KAFKA_HOME
try
{
    switch (args)
    {
        case ["startup", .. var rest]:
            await StartupBench.RunAsync(StartupOptions.Parse(rest));
            return 0;
        case ["partitions", .. var rest]:
            await PartitionsBench.RunAsync(PartitionsOptions.Parse(rest));
            return 0;
        case ["tier", .. var rest]:
            await TierBench.RunAsync(TierOptions.Parse(rest));
            return 0;
        case ["points", var store]:
            await PointBench.RunAsync(store, executable: null);
            return 0;
        case ["points", var store, "--node", var node]:
            await PointBench.RunAsync(store, node);
            return 0;
        case ["scrub", .. var rest]:
            await ScrubBench.RunAsync(ScrubOptions.Parse(rest));
            return 0;
        case ["tables", .. var rest]:
            await TablesBench.RunAsync(TablesOptions.Parse(rest));
            return 0;
        case ["sinks", .. var rest]:
            await SinksBench.RunAsync(SinksOptions.Parse(rest));
            return 0;
        case ["mirror", .. var rest]:
            await MirrorBench.RunAsync(MirrorOptions.Parse(rest));
            return 0;
        // Started by the benchmark of the tier.
        case ["read-cold", var bootstrap, var end, var seconds, var bytesPerSecond]:
            await ColdReader.KeepReadingAsync(bootstrap, (long)Number(end), TimeSpan.FromSeconds(Number(seconds)), Number(bytesPerSecond));
            return 0;
        case ["compare", .. var rest]:
            return await CompareBench.RunAsync(CompareOptions.Parse(rest));
        case ["cloud" or "cloud-soak", .. var rest]:
            return await CloudBench.RunAsync(CloudOptions.Parse(rest, isSoak: args[0] == "cloud-soak"));
        case ["chart"]:
            ResultsChart.Write();
            return 0;
        case ["produce-cost", .. { Length: <= 1 } node]:
            await ProduceCostBench.RunAsync(node.FirstOrDefault() ?? MoldauProgram.BuiltExecutable());
            return 0;
        case ["large-requests", .. { Length: <= 1 } node]:
            await LargeRequestBench.RunAsync(node.FirstOrDefault() ?? await PublishedNode.MakeAsync());
            return 0;
        // A program that was published for this, with the moldau executable.
        case ["client", var program, var executable]:
            await ClientProgram.RunAsync(program, executable);
            return 0;
        case ["batches", var folder]:
            SegmentSummary.Print(folder, Console.Out);
            return 0;
        default:
            Console.Error.WriteLine(StartupOptions.Usage);
            return args is ["--help" or "-h"] ? 0 : 2;
    }
}
catch (LoadUsageException wrong)
{
    Console.Error.WriteLine(wrong.Message);
    Console.Error.WriteLine(StartupOptions.Usage);
    return 2;
}
catch (Exception failure)
    when (failure
            is ProgramFailedException
                or Moldau.Client.KafkaException
                or InvalidOperationException
                or DirectoryNotFoundException
                or BusyMachineException
                or OperationCanceledException
    )
{
    Console.Error.WriteLine(failure.Message);
    return 1;
}

static double Number(string text) => double.Parse(text, System.Globalization.CultureInfo.InvariantCulture);
