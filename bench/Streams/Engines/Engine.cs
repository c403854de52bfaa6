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

    /// <summary>Compiles the queries of an engine into a folder.</summary>
    public static async Task<Engine> PrepareAsync(string name, BenchOptions options, string folder) =>
        name switch
        {
            Java => await CompileJavaAsync(options, folder),
            Streamiz => await BuildStreamizAsync(folder),
            _ => new Engine(name, "Moldau.Streams", [Path.Combine(AppContext.BaseDirectory, "Moldau.Streams.Bench"), "run"]),
        };

    private static async Task<Engine> CompileJavaAsync(BenchOptions options, string folder)
    {
        string libraries = Path.GetFullPath(Path.Combine(options.Peer!, "libs"));
        string? jar = Directory.Exists($"{libraries}/4.3") ? Directory.GetFiles($"{libraries}/4.3", "kafka-streams-4*.jar").Min() : null;
        if (jar is null)
            throw new UsageException($"--peer: Kafka Streams is not in {libraries}/4.3");
        if (!ForeignProgramFinder.Javac.IsHere)
            throw new UsageException($"--peer: {ForeignProgramFinder.Javac.Absence}");
        string classes = $"{libraries}/4.3/*:{libraries}/common/*:{folder}";
        string source = Path.Combine(Sources, "Engines", "Queries.java");
        (await ChildProcess.RunAsync("javac", ["-J-XX:TieredStopAtLevel=1", "-proc:none", "-cp", classes, "-d", folder, source])).Succeeded();
        string runtime = (await ChildProcess.RunAsync("java", ["--version"])).Succeeded().Lines[0];
        string[] heap = options.JavaHeapMb is { } megabytes ? [$"-Xmx{megabytes}m"] : [];
        // RocksDB unpacks its library into the temporary folder.
        return new Engine(Java, "Kafka Streams", ["java", .. heap, $"-Djava.io.tmpdir={folder}", "-cp", classes, "Queries"])
        {
            Details = $"{Path.GetFileNameWithoutExtension(jar)["kafka-streams-".Length..]} on {runtime}, {heap.FirstOrDefault("default heap")}",
        };
    }

    private static async Task<Engine> BuildStreamizAsync(string folder)
    {
        string[] build = ["build", Path.Combine(Sources, "Streamiz"), "-c", "Release", "-o", folder, "-v", "q", "--disable-build-servers"];
        (await ChildProcess.RunAsync("dotnet", build, timeout: Load.Limits.Publish)).Succeeded();
        Version version = System.Reflection.AssemblyName.GetAssemblyName(Path.Combine(folder, "Streamiz.Kafka.Net.dll")).Version!;
        return new Engine(Streamiz, "Streamiz", [Path.Combine(folder, "StreamizQueries")]) { Details = version.ToString(3) };
    }
}
