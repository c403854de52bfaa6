using System.Diagnostics;

namespace Moldau.Processes;

/// <summary>
/// Represents Spark with Hadoop's client, Storm, and the Python that has pyiceberg and fastavro. Spark is the distribution in
/// <c>SPARK_HOME</c>, with its connectors among its libraries, or the pyspark that the launcher of the shared folder starts.
/// </summary>
public static class LakePeer
{
    private const string LauncherPath = "peers/lake/bin/lake";

    private static readonly string[] Connectors =
    [
        "iceberg-spark-runtime",
        "spark-avro",
        "spark-sql-kafka",
        "spark-token-provider-kafka",
        "kafka-clients",
        "commons-pool2",
    ];

    public static string Python { get; } = Path.Join(PeerLocator.Programs, "bin", "python");

    /// <summary>Gets the line with which to skip a test if Spark is missing; null if it is here.</summary>
    public static string? SparkAbsence =>
        PeerLocator.SparkHome is { } home ? ConnectorAbsence(home) ?? JavaAbsence
        : Launcher is not null && IsInstalled("spark-submit") ? JavaAbsence
        : "needs SPARK_HOME: a distribution of Apache Spark 4.1";

    /// <summary>Gets the same for Storm.</summary>
    public static string? StormAbsence => Launcher is null ? PeerLocator.AbsenceOf(LauncherPath) : JavaAbsence;

    /// <summary>Gets the same for pyiceberg and fastavro.</summary>
    public static string? PythonAbsence =>
        IsInstalled("pyiceberg") && IsInstalled("fastavro") ? null : "needs PEERS_ENV: an environment with pyiceberg, pyarrow and fastavro";

    private static string? Launcher => PeerLocator.InShared(LauncherPath);

    private static string? JavaAbsence => ForeignProgramFinder.Java.IsHere ? null : ForeignProgramFinder.Java.Absence;

    /// <summary>Returns the start information of <c>spark-submit</c> or <c>spark-sql</c> in local mode.</summary>
    public static ProcessStartInfo DescribeSpark(string tool, params IEnumerable<string> arguments)
    {
        if (PeerLocator.SparkHome is not { } home)
            return ChildProcess.Describe(Launcher!, [tool, .. arguments], StoreServer.Variables);
        Dictionary<string, string> environment = new(StoreServer.Variables)
        {
            ["AWS_REGION"] = "us-east-1",
            ["SPARK_CONF_DIR"] = RepositoryFolder.PeerSettings(),
            ["SPARK_LOCAL_IP"] = "127.0.0.1",
            ["SPARK_LOCAL_HOSTNAME"] = "localhost",
        };
        return ChildProcess.Describe(Path.Join(home, "bin", tool), arguments, environment);
    }

    /// <summary>Returns the class path with which a job is compiled and run.</summary>
    /// <param name="system">hadoop, spark or storm.</param>
    /// <param name="token">Cancels the search.</param>
    public static async Task<string> ClassPathAsync(string system, CancellationToken token) =>
        system != "storm" && PeerLocator.SparkHome is { } home
            ? $"{RepositoryFolder.PeerSettings()}:{home}/jars/*"
            : (await ChildProcess.RunAsync(Launcher!, ["classpath", system], token: token)).Succeeded().Output.Trim();

    private static string? ConnectorAbsence(string home)
    {
        string[] missing = [.. Connectors.Where(name => Directory.GetFiles(Path.Join(home, "jars"), $"{name}*.jar").Length == 0)];
        return missing.Length == 0 ? null : $"needs SPARK_HOME: its folder jars lacks {string.Join(", ", missing)}";
    }

    private static bool IsInstalled(string program) => File.Exists(Path.Join(PeerLocator.Programs, "bin", program));
}
