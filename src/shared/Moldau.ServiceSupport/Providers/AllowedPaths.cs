namespace Moldau.ServiceSupport.Providers;

/// <summary>
/// Represents <c>allowed.paths</c>: the files and directories that a configuration provider may read. The constructor throws
/// <see cref="UnresolvedException"/> if a path is relative or does not exist.
/// </summary>
/// <param name="sources">The files.</param>
/// <param name="text">The list.</param>
/// <param name="isRequired">Whether an empty list allows no file. Otherwise it allows all.</param>
internal sealed class AllowedPaths(IConfigSources sources, string? text, bool isRequired)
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
        if (isRequired && roots.Length == 0)
            throw new UnresolvedException(
                "the provider has no allowed.paths: list the directories that it may read in its param.allowed.paths"
            );
        // Links are resolved before the comparison, so that a link inside an allowed directory cannot point outside.
        string? real = roots.Length == 0 ? path : sources.RealPath(path);
        if (real is not null && roots.Length > 0 && !Contains(real))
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

    /// <summary>Returns whether a path without links is listed, or lies below a listed directory.</summary>
    public bool Contains(string real) => Array.Exists(roots, root => RealPaths.IsWithin(real, root));
}
