using System.Diagnostics;
using System.Globalization;
using Moldau.Processes;

namespace Moldau.Streams.Bench.Engines;

/// <summary>Represents a program that runs queries. It takes the query, the application id, the broker and a folder for its state.</summary>
/// <param name="Name">The name in options and topics.</param>
/// <param name="Title">The name in the report.</param>
/// <param name="Command">The program with its first arguments.</param>
internal sealed record Engine(string Name, string Title, string[] Command)
{
    public const string Ours = "moldau",
        Java = "kafka",
        Streamiz = "streamiz";

    private static readonly string Sources = Path.Combine(RepositoryFolder.Root, "bench", "Streams");

    /// <summary>Gets the version, and the options that are not the defaults.</summary>
    public string? Details { get; init; }

    /// <summary>Gets the limit of the heap of a JVM; null for its default.</summary>
    public int? HeapMb { get; private init; }

    /// <summary>Returns this JVM with a limit for its heap.</summary>
    public Engine WithHeap(int megabytes) =>
        this with
        {
            Title = $"{Title}, -Xmx{megabytes}m",
            Command = [Command[0], $"-Xmx{megabytes}m", .. Command[1..]],
            HeapMb = megabytes,
        };

    /// <summary>Finds the program of an engine. That of Java is compiled into a folder.</summary>
    public static async Task<Engine> PrepareAsync(string name, BenchOptions options, string folder) =>
        name switch
        {
            Java => await CompileJavaAsync(options, folder),
            Streamiz => FindStreamiz(),
            _ => new Engine(name, "Moldau.Streams", [Path.Combine(AppContext.BaseDirectory, "Moldau.Streams.Bench"), "run"]),
        };

    private static async Task<Engine> CompileJavaAsync(BenchOptions options, string folder)
    {
        if (KafkaDistribution.At(options.Peer) is not { } kafka || kafka.VersionOf("kafka-streams") is not { } version)
            throw new UsageException($"--peer: Kafka Streams is not in {options.Peer}");
        if (!ForeignProgramFinder.Javac.IsHere)
            throw new UsageException($"--peer: {ForeignProgramFinder.Javac.Absence}");
        string classes = $"{kafka.ToolsClassPath}:{folder}";
        string source = Path.Combine(Sources, "Engines", "Queries.java");
        (
            await ChildProcess.RunAsync("javac", ["-J-XX:TieredStopAtLevel=1", "-proc:none", "-cp", classes, "-d", folder, source])
        ).Succeeded();
        // RocksDB unpacks its library into the temporary folder.
        var java = new Engine(
            Java,
            "Kafka Streams",
            ["java", "-XX:+ExitOnOutOfMemoryError", $"-Djava.io.tmpdir={folder}", "-cp", classes, "Queries"]
        )
        {
            Details = $"{version} on {await DescribeJavaAsync()}",
        };
        return options.JavaHeapMb is { } megabytes ? java.WithHeap(megabytes) : java;
    }

    private static async Task<string> DescribeJavaAsync()
    {
        // The flags are the first line.
        var lines = (await ChildProcess.RunAsync("java", ["-XX:+PrintCommandLineFlags", "--version"])).Succeeded().Lines;
        string[] flags = lines[0].Split(' ');
        return $"{lines[1]}, whose default heap is {Mebibytes("InitialHeapSize"):N0} MiB at first and at most {Mebibytes("MaxHeapSize"):N0} MiB";

        long Mebibytes(string flag) =>
            long.Parse(
                flags.First(each => each.StartsWith($"-XX:{flag}=", StringComparison.Ordinal)).Split('=')[1],
                CultureInfo.InvariantCulture
            ) >> 20;
    }

    private static Engine FindStreamiz()
    {
        string folder = Path.Combine(Sources, "Streamiz", "bin", "Release", "net11.0");
        string program = Path.Combine(folder, "StreamizQueries");
        if (!File.Exists(program))
            throw new UsageException("--streamiz: run \"dotnet build -c Release bench/Streams/Streamiz\" first");
        return new Engine(Streamiz, "Streamiz", [program])
        {
            Details = $"{VersionOf("Streamiz.Kafka.Net")} with RocksDB {VersionOf("RocksDbSharp")}",
        };

        string? VersionOf(string assembly) =>
            FileVersionInfo.GetVersionInfo(Path.Combine(folder, $"{assembly}.dll")).ProductVersion?.Split('+')[0];
    }
}
