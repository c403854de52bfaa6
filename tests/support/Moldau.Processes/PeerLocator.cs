namespace Moldau.Processes;

/// <summary>
/// Locates what tests and benchmarks compare Moldau with: distributions of Apache Kafka and Spark, and data recorded from Kafka. An
/// environment variable takes precedence over the optional folder <c>../shared</c>.
/// </summary>
public static class PeerLocator
{
    /// <summary>Gets the distribution in <c>KAFKA_HOME</c> or the shared folder; null if there is none.</summary>
    /// <exception cref="InvalidOperationException"><c>KAFKA_HOME</c> names a folder that is no distribution.</exception>
    public static KafkaDistribution? Kafka =>
        Variable("KAFKA_HOME") is { } home
            ? KafkaDistribution.At(home) ?? throw new InvalidOperationException($"KAFKA_HOME: {home} has no bin/kafka-run-class.sh")
            : KafkaDistribution.At(InShared("peers/kafka"));

    /// <summary>Gets the folder in <c>SPARK_HOME</c>; null if the variable is not set.</summary>
    /// <exception cref="InvalidOperationException">The folder is no distribution.</exception>
    public static string? SparkHome =>
        Variable("SPARK_HOME") is not { } home ? null
        : File.Exists(Path.Join(home, "bin", "spark-submit")) ? Path.GetFullPath(home)
        : throw new InvalidOperationException($"SPARK_HOME: {home} has no bin/spark-submit");

    /// <summary>Gets the environment with programs from conda-forge and npm, such as pyiceberg and MinIO. It may not exist.</summary>
    public static string Programs =>
        Variable("PEERS_ENV") ?? Path.Join(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".cache", "moldau-peers");

    /// <summary>Gets the folder with the log directories that were recorded from Kafka; null if there is none.</summary>
    public static string? LogDirectories => Variable("KAFKA_LOGDIRS") ?? InShared("kafka-protocol/logdirs");

    private static string Shared => Variable("MOLDAU_SHARED") ?? Path.Join(RepositoryFolder.Root, "..", "shared");

    /// <summary>Returns the full path of a file or folder in the shared folder; null if it does not exist.</summary>
    public static string? InShared(string path) => Existing(Path.Join(Shared, path));

    /// <summary>Returns the path of a file or folder that was recorded from Kafka. Skips the test if it does not exist.</summary>
    public static string Recorded(string path) => InShared($"kafka-protocol/{path}") ?? throw Skip(AbsenceOf($"kafka-protocol/{path}"));

    /// <summary>Returns the path of a file with golden cases, or of their folder. Skips the test if it does not exist.</summary>
    public static string Golden(string file = "") =>
        Variable("KAFKA_GOLDEN") is { } folder
            ? Existing(Path.Join(folder, file)) ?? throw Skip(AbsenceOf(Path.Join(folder, file)))
            : Recorded(Path.Join("golden", file));

    /// <summary>Returns the reason for skipping a test that needs a path of the shared folder. <c>test.sh</c> knows its first words.</summary>
    public static string AbsenceOf(string path) => $"needs ../shared: {path}";

    /// <summary>Returns an exception that makes xUnit skip the running test. Benchmarks use this library too, so it does not refer to xUnit.</summary>
    internal static Exception Skip(string reason) => new InvalidOperationException($"$XunitDynamicSkip${reason}");

    private static string? Existing(string path) => Path.Exists(path) ? Path.GetFullPath(path) : null;

    private static string? Variable(string name) => Environment.GetEnvironmentVariable(name) is { Length: > 0 } value ? value : null;
}
