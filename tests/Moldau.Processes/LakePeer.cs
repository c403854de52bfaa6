namespace Moldau.Processes;

/// <summary>Locates Spark, Hadoop and Storm in <c>../shared/peers/lake</c>, and the Python that has pyiceberg and fastavro.</summary>
public static class LakePeer
{
    /// <summary>Gets the script that starts the tools of Spark and prints class paths.</summary>
    public static string Launcher { get; } = Path.Join(RepositoryFolder.Shared, "peers", "lake", "bin", "lake");

    public static string Python { get; } = Path.Join(ForeignProgramFinder.PeersFolder, "bin", "python");

    /// <summary>Gets the line with which to skip a test if Spark is missing; null if it is here.</summary>
    public static string? SparkAbsence =>
        RepositoryFolder.Shared is null || !File.Exists(Launcher) || !IsInstalled("spark-submit") || !IsInstalled("pyiceberg")
            ? "needs ../shared: its peers/lake starts Spark, and peers/stores/README.md says how to install pyspark and pyiceberg"
        : ForeignProgramFinder.Java.IsHere ? null
        : ForeignProgramFinder.Java.Absence;

    /// <summary>Gets the same for pyiceberg and fastavro.</summary>
    public static string? PythonAbsence =>
        IsInstalled("pyiceberg") && IsInstalled("fastavro")
            ? null
            : "needs ../shared: its peers/stores/README.md says how to install pyiceberg and fastavro";

    private static bool IsInstalled(string program) => File.Exists(Path.Join(ForeignProgramFinder.PeersFolder, "bin", program));
}
