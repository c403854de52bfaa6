namespace Moldau.Broker.Configuration.Providers;

/// <summary>
/// Represents <c>allowed.paths</c>: the files and directories that a configuration provider may read. An empty list allows all. The
/// constructor throws <see cref="UnresolvedException"/> if a path is relative or does not exist.
/// </summary>
internal sealed class AllowedPaths(IConfigSources sources, string? text)
{
    private readonly string[] roots =
    [
        .. (text ?? "")
            .Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
            .Select(path =>
                !Path.IsPathFullyQualified(path)
                    ? throw new UnresolvedException($"{path} is not an absolute path")
                    : sources.RealPath(path) ?? throw new UnresolvedException($"{path} does not exist")
            ),
    ];

    /// <summary>Reads a file.</summary>
    /// <exception cref="UnresolvedException">The file does not exist, is not allowed or cannot be read.</exception>
    public byte[] Read(string path)
    {
        // Links are resolved before the comparison, so that a link inside an allowed directory cannot point outside.
        string? real = roots.Length == 0 ? path : sources.RealPath(path);
        if (real is not null && roots.Length > 0 && !Array.Exists(roots, root => IsWithin(real, root)))
            throw new UnresolvedException($"allowed.paths does not allow {path}");
        try
        {
            return (real is null ? null : sources.File(real)) ?? throw new UnresolvedException($"there is no file {path}");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new UnresolvedException($"{path} cannot be read: {e.Message}");
        }
    }

    private static bool IsWithin(string path, string root) =>
        path == root
        || path.StartsWith(Path.EndsInDirectorySeparator(root) ? root : root + Path.DirectorySeparatorChar, StringComparison.Ordinal);
}
