using System.Reflection;

namespace Moldau.Processes;

/// <summary>Locates the folders of the repository, starting from the folder of the running program.</summary>
public static class RepositoryFolder
{
    public static string Root { get; } = FindRoot();

    /// <summary>Gets the build configuration of the running program. Nodes are started from the same configuration.</summary>
    public static string Configuration { get; } =
        typeof(RepositoryFolder).Assembly.GetCustomAttribute<AssemblyConfigurationAttribute>()!.Configuration;

    /// <summary>Returns the path of a file with settings for Kafka and Spark, or of their folder.</summary>
    internal static string PeerSettings(string file = "") => Path.Join(Root, "tests", "support", "Moldau.Processes", "peers", file);

    private static string FindRoot()
    {
        for (DirectoryInfo? folder = new(AppContext.BaseDirectory); folder != null; folder = folder.Parent)
            if (File.Exists(Path.Combine(folder.FullName, "Moldau.slnx")))
                return folder.FullName;
        throw new InvalidOperationException($"no Moldau.slnx above {AppContext.BaseDirectory}");
    }
}
