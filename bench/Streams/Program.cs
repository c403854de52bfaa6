using Moldau.Client;
using Moldau.Processes;
using Moldau.Streams.Bench;
using Moldau.Streams.Bench.Engines;

// dotnet run -c Release --project bench/Streams -- --peer $KAFKA_HOME --streamiz --results bench/RESULTS.md
try
{
    switch (args)
    {
        // Started by the benchmark.
        case ["run", var query, var id, var bootstrap, var folder]:
            await MoldauQueries.RunAsync(query, id, bootstrap, folder);
            return 0;
        case ["--help" or "-h"]:
            Console.WriteLine(BenchOptions.Usage);
            return 0;
        default:
            return await new StreamsBench(BenchOptions.Parse(args), string.Join(' ', args)).RunAsync() ? 0 : 1;
    }
}
catch (UsageException wrong)
{
    Console.Error.WriteLine($"{wrong.Message}\n\n{BenchOptions.Usage}");
    return 2;
}
catch (Exception failure) when (failure is ProgramFailedException or KafkaException or InvalidOperationException or IOException)
{
    Console.Error.WriteLine(failure.Message);
    return 1;
}
