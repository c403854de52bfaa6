namespace Moldau.Processes;

/// <summary>Provides the options of Java programs that run as briefly as those of tests.</summary>
public static class JavaOptions
{
    /// <summary>
    /// Returns the options for a program of Apache Kafka. The optimizing compiler would take most of its time, and half of the rest goes into
    /// loading classes: <c>test.sh --full</c> makes archives of them. Without one, or with one of another class path, the program is only
    /// slower.
    /// </summary>
    /// <param name="isOfServer">Whether it has the classes of the server, and not those of the tools.</param>
    public static string ForShortRun(bool isOfServer)
    {
        const string NoOptimizer = "-XX:TieredStopAtLevel=1";
        string archive = Path.Combine(RepositoryFolder.Root, "artifacts", "java", isOfServer ? "server.jsa" : "tools.jsa");
        // The virtual machine writes its remarks on archives to the output of the program.
        return File.Exists(archive) ? $"{NoOptimizer} -XX:SharedArchiveFile={archive} -Xlog:disable" : NoOptimizer;
    }
}
