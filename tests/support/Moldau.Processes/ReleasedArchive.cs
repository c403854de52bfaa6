using System.Formats.Tar;
using System.IO.Compression;

namespace Moldau.Processes;

/// <summary>Opens the archives in <c>tests/support/released</c>, which hold what releases have stored. A name is <c>COMMIT/NAME</c>.</summary>
public static class ReleasedArchive
{
    /// <summary>Gets the settings with which a node keeps data that is older than every retention time.</summary>
    public static IReadOnlyDictionary<string, string> Keeping { get; } =
        new Dictionary<string, string>
        {
            ["log.retention.ms"] = "-1",
            ["log.cleaner.enable"] = "false",
            ["offsets.retention.minutes"] = $"{int.MaxValue}",
        };

    /// <summary>Extracts an archive. That of a single node has the folder <c>data</c>.</summary>
    public static async Task ExtractAsync(string name, string folder, CancellationToken token)
    {
        await using Stream archive = File.OpenRead(PathOf($"{name}.tar.gz"));
        await using var content = new GZipStream(archive, CompressionMode.Decompress);
        await TarFile.ExtractToDirectoryAsync(content, Directory.CreateDirectory(folder).FullName, overwriteFiles: false, token);
    }

    /// <summary>Returns the lines that describe what the release has served from an archive.</summary>
    public static Task<string[]> ServedAsync(string name, CancellationToken token) => File.ReadAllLinesAsync(PathOf($"{name}.txt"), token);

    private static string PathOf(string file) => Path.Combine(RepositoryFolder.Root, "tests", "support", "released", file);
}
