using System.Diagnostics;

namespace Moldau.Processes;

/// <summary>
/// Represents the files of Apache Kafka in one of two layouts: an unpacked release, or the shared folder, which has a server and tools of
/// two releases behind one launcher.
/// </summary>
public sealed class KafkaDistribution
{
    // The options of the shared folder's launcher, so that both layouts give the same results.
    private const string CommonOptions = "-XX:+UseG1GC -XX:+ExitOnOutOfMemoryError -Djava.awt.headless=true";

    private readonly bool _isRelease;

    private KafkaDistribution(string home, bool isRelease) => (Home, _isRelease) = (Path.GetFullPath(home), isRelease);

    public string Home { get; }

    /// <summary>Gets the class path of the broker and the controller.</summary>
    public string ServerClassPath => ClassPath("4.4");

    /// <summary>Gets the class path of the command-line tools, Kafka Streams and Kafka Connect.</summary>
    public string ToolsClassPath => ClassPath("4.3");

    private string Libraries => Path.Join(Home, "libs");

    /// <summary>Returns the distribution in a folder; null if the folder has neither layout.</summary>
    public static KafkaDistribution? At(string? folder) =>
        folder is null ? null
        : File.Exists(Path.Join(folder, "bin", "kafka-run-class.sh")) ? new(folder, isRelease: true)
        : File.Exists(Path.Join(folder, "bin", "kafka")) ? new(folder, isRelease: false)
        : null;

    /// <summary>Returns the latest version of a library, such as <c>kafka-server</c>; null if the library is missing.</summary>
    public string? VersionOf(string library) =>
        Directory
            .EnumerateFiles(Libraries, $"{library}-?.*.jar", SearchOption.AllDirectories)
            .Select(file => Path.GetFileNameWithoutExtension(file)[(library.Length + 1)..])
            .Max(StringComparer.Ordinal);

    /// <summary>Returns the start information of a program. It logs warnings to standard error; <c>KAFKA_LOG</c> sets another level.</summary>
    /// <param name="command">
    /// <c>server</c>, the short name of a tool (<c>topics</c> for <c>kafka-topics.sh</c>), a class or a Java file; then its arguments.
    /// </param>
    /// <param name="heap">The JVM options for the heap.</param>
    /// <param name="options">Further JVM options.</param>
    /// <param name="classPath">Classes that precede those of the distribution.</param>
    public ProcessStartInfo Describe(IEnumerable<string> command, string heap, string options = "", string classPath = "")
    {
        string[] words = [.. command];
        if (_isRelease)
            return DescribeScript(words, heap, options, classPath);
        Dictionary<string, string> environment = new()
        {
            ["KAFKA_HEAP"] = heap,
            ["JAVA_OPTS"] = options,
            ["EXTRA_CP"] = classPath,
        };
        return ChildProcess.Describe(Path.Join(Home, "bin", "kafka"), words, environment);
    }

    private static string ScriptOf(string tool) =>
        tool switch
        {
            "server" => "kafka-server-start.sh",
            "reassign" => "kafka-reassign-partitions.sh",
            _ when tool.EndsWith("-perf", StringComparison.Ordinal) => $"kafka-{tool}-test.sh",
            _ when tool.StartsWith("connect-", StringComparison.Ordinal) => $"{tool}.sh",
            _ => $"kafka-{tool}.sh",
        };

    private ProcessStartInfo DescribeScript(string[] command, string heap, string options, string classPath)
    {
        Dictionary<string, string> environment = new()
        {
            ["KAFKA_HEAP_OPTS"] = heap,
            ["KAFKA_JVM_PERFORMANCE_OPTS"] = CommonOptions,
            ["KAFKA_OPTS"] = options,
            // The scripts leave out the file connectors of Kafka Connect.
            ["CLASSPATH"] = $"{classPath}:{ToolsClassPath}",
            // As a URI, because the scripts split their options at blanks.
            ["KAFKA_LOG4J_OPTS"] = $"-Dlog4j2.configurationFile={new Uri(RepositoryFolder.PeerSettings("log4j2.properties")).AbsoluteUri}",
            // No JMX agent and no GC log, and nothing is written into the distribution, which may be read-only.
            ["KAFKA_JMX_OPTS"] = " ",
            ["EXTRA_ARGS"] = " ",
            ["LOG_DIR"] = Path.GetTempPath(),
        };
        return command[0].Contains('.', StringComparison.Ordinal)
            ? ChildProcess.Describe(Path.Join(Home, "bin", "kafka-run-class.sh"), command, environment)
            : ChildProcess.Describe(Path.Join(Home, "bin", ScriptOf(command[0])), command[1..], environment);
    }

    private string ClassPath(string release) => _isRelease ? $"{Libraries}/*" : $"{Libraries}/{release}/*:{Libraries}/common/*";
}
