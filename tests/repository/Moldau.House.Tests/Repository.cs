namespace Moldau.House.Tests;

/// <summary>The repository's files, found from where the tests run.</summary>
internal static class Repository
{
    public static string Root { get; } = FindRoot();

    public static IEnumerable<string> SourceFiles(params string[] folders) =>
        from folder in folders
        let path = Path.Combine(Root, folder)
        where Directory.Exists(path)
        from file in Directory.EnumerateFiles(path, "*.cs", SearchOption.AllDirectories)
        let relative = Path.GetRelativePath(Root, file).Replace('\\', '/')
        where !relative.Contains("/obj/") && !relative.Contains("/bin/") && !relative.Contains("/node_modules/")
        orderby relative
        select relative;

    /// <summary>Returns the folders of the projects below a top folder, by the names of the projects.</summary>
    public static SortedDictionary<string, string> Projects(string top)
    {
        SortedDictionary<string, string> projects = new(StringComparer.Ordinal);
        var options = new EnumerationOptions { RecurseSubdirectories = true, MaxRecursionDepth = 2 };
        foreach (string file in Directory.EnumerateFiles(Path.Combine(Root, top), "*.csproj", options))
            projects.Add(
                Path.GetFileNameWithoutExtension(file),
                Path.GetRelativePath(Root, Path.GetDirectoryName(file)!).Replace('\\', '/')
            );
        return projects;
    }

    public static string Read(string relative) => File.ReadAllText(Path.Combine(Root, relative));

    private static string FindRoot()
    {
        for (DirectoryInfo? folder = new(AppContext.BaseDirectory); folder != null; folder = folder.Parent)
            if (File.Exists(Path.Combine(folder.FullName, "Moldau.slnx")))
                return folder.FullName;
        throw new InvalidOperationException($"no Moldau.slnx above {AppContext.BaseDirectory}");
    }
}
