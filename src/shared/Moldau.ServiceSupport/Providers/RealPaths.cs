namespace Moldau.ServiceSupport.Providers;

/// <summary>Resolves the symbolic links in paths, so that a link inside an allowed directory cannot point outside.</summary>
/// <remarks>.NET resolves only the last component of a path, but mounted secrets usually lie below a directory that is a link.</remarks>
internal static class RealPaths
{
    private const int LinksMax = 40;

    /// <summary>Returns a path without links, also if it does not exist.</summary>
    /// <exception cref="IOException">It has too many links.</exception>
    public static string Of(string path)
    {
        int links = 0;
        return Follow(Path.GetFullPath(path));

        string Follow(string full)
        {
            if (Path.GetDirectoryName(full) is not { } parent)
                return full;
            string directory = Follow(parent),
                entry = Path.Join(directory, Path.GetFileName(full));
            return new FileInfo(entry).LinkTarget is not { } target ? entry
                : ++links > LinksMax ? throw new IOException($"{path} has too many symbolic links")
                : Follow(Path.GetFullPath(target, directory));
        }
    }

    /// <summary>Returns whether a path is a directory or lies below it. Both are without links.</summary>
    public static bool IsWithin(string path, string directory) =>
        path == directory
        || path.StartsWith(
            Path.EndsInDirectorySeparator(directory) ? directory : directory + Path.DirectorySeparatorChar,
            StringComparison.Ordinal
        );
}
