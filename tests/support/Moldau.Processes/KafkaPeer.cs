using System.Diagnostics;

namespace Moldau.Processes;

/// <summary>Represents Apache Kafka as a reference server, and its tools, which talk to Moldau and read its files.</summary>
public sealed class KafkaPeer : NodeProgram
{
    // The machine also runs the node under test.
    private const string SmallHeap = "-Xmx256m";

    private readonly string _serverHeap;
    private readonly string _serverOptions;

    private KafkaPeer(KafkaDistribution distribution, string serverHeap, string serverOptions) =>
        (Distribution, _serverHeap, _serverOptions) = (distribution, serverHeap, serverOptions);

    /// <summary>Gets a one-line message for a missing distribution.</summary>
    public static string Absence =>
        PeerLocator.Kafka is null ? "needs KAFKA_HOME: a distribution of Apache Kafka 4.4" : ForeignProgramFinder.Java.Absence;

    public override string Name => "Apache Kafka";

    public KafkaDistribution Distribution { get; }

    /// <summary>Gets the version of the server; null if its library is not found.</summary>
    public string? Version => Distribution.VersionOf("kafka-server");

    /// <summary>Returns the distribution that <see cref="PeerLocator"/> finds; null if it or Java is missing.</summary>
    public static KafkaPeer? Find() => Of(PeerLocator.Kafka);

    /// <summary>Returns the distribution in a folder; null if it or Java is missing.</summary>
    public static KafkaPeer? FindAt(string? folder) => Of(KafkaDistribution.At(folder));

    /// <summary>Returns the distribution that <see cref="PeerLocator"/> finds. Skips the test if it or Java is missing.</summary>
    public static KafkaPeer Require() => Find() ?? throw PeerLocator.Skip(Absence);

    /// <summary>Returns a copy with another heap size and other JVM options for the server. The default heap is small, for tests.</summary>
    public KafkaPeer WithServer(string heap, string options) => new(Distribution, heap, options);

    /// <summary>
    /// Runs one of Apache Kafka's command-line tools. The tools may be of an older release than the server. Tools that read the metadata
    /// log therefore need the classes of the server (<paramref name="withServerClasses"/>).
    /// </summary>
    public Task<Finished> RunToolAsync(
        IEnumerable<string> arguments,
        string? input = null,
        TimeSpan? timeout = null,
        bool withServerClasses = false,
        string options = "",
        CancellationToken token = default
    )
    {
        string shortRun = JavaOptions.ForShortRun(isOfServer: arguments.First() == "storage");
        ProcessStartInfo start = DescribeTool(arguments, $"{shortRun} {options}", withServerClasses ? Distribution.ServerClassPath : "");
        return ChildProcess.RunAsync(start, input, timeout, token);
    }

    /// <summary>Returns the start information for a tool that runs until it is stopped.</summary>
    public ProcessStartInfo DescribeTool(IEnumerable<string> arguments, string options = "", string classPath = "") =>
        Distribution.Describe(arguments, SmallHeap, options, classPath);

    public override async Task PrepareAsync(NodeSetup setup, CancellationToken token)
    {
        setup.WriteProperties();
        if (IsFormatted(setup))
            return;
        string[] format = ["storage", "format", .. setup.FormatOptions, "-t", setup.FormatId, "-c", setup.PropertiesFile];
        (await RunToolAsync(format, token: token)).Succeeded();
    }

    public override ProcessStartInfo Start(NodeSetup setup) =>
        Distribution.Describe(["server", setup.PropertiesFile], _serverHeap, _serverOptions);

    private static KafkaPeer? Of(KafkaDistribution? distribution) =>
        distribution is null || !ForeignProgramFinder.Java.IsHere
            ? null
            : new KafkaPeer(distribution, SmallHeap, JavaOptions.ForShortRun(isOfServer: true));
}
