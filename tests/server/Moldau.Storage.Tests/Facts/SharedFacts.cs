using System.Formats.Tar;
using System.IO.Compression;
using System.Text.Json;
using Moldau.Processes;

namespace Moldau.Storage.Tests.Facts;

/// <summary>Reads the golden cases and the log directories that were recorded from Kafka.</summary>
internal static class SharedFacts
{
    /// <summary>Returns the lines of a file with golden cases.</summary>
    public static IEnumerable<JsonElement> Golden(string name) =>
        File.ReadLines(PeerLocator.Golden(name)).Where(static line => line.Length > 0).Select(static line => JsonElement.Parse(line));

    /// <summary>Gets the names of all data folders with facts, or one empty name if there are none, at which a test skips.</summary>
    public static TheoryData<string> LogDirectoryNames => LogDirectoriesWhere(static _ => true);

    /// <summary>Returns the names of data folders whose facts have a given property.</summary>
    public static TheoryData<string> LogDirectoriesWhere(Func<JsonElement, bool> tells)
    {
        if (PeerLocator.LogDirectories is not { } folder)
            return [""];
        string[] names =
        [
            .. Directory
                .GetFiles(folder, "*.json")
                .Select(static path => Path.GetFileNameWithoutExtension(path))
                .Where(name => File.Exists(Path.Join(folder, name + ".tar.gz")) && tells(LogDirectory(name)))
                .Order(StringComparer.Ordinal),
        ];
        return names.Length > 0 ? [.. names] : [""];
    }

    /// <summary>Returns the facts about a data folder.</summary>
    public static JsonElement LogDirectory(string name) =>
        JsonElement.Parse(File.ReadAllBytes(Path.Join(LogDirectoryRoot(name), name + ".json")));

    /// <summary>Unpacks a copy of a data folder.</summary>
    public static TemporaryFolder Unpack(string name)
    {
        using FileStream packed = File.OpenRead(Path.Join(LogDirectoryRoot(name), name + ".tar.gz"));
        using var unpacked = new GZipStream(packed, CompressionMode.Decompress);
        var folder = new TemporaryFolder();
        TarFile.ExtractToDirectory(unpacked, folder.Path, overwriteFiles: true);
        return folder;
    }

    private static string LogDirectoryRoot(string name)
    {
        string? folder = PeerLocator.LogDirectories;
        if (folder is null || !File.Exists(Path.Join(folder, name + ".json")))
            Assert.Skip(PeerLocator.AbsenceOf($"kafka-protocol/logdirs/{name}"));
        return folder;
    }
}

/// <summary>Represents a folder that is deleted after the test.</summary>
internal sealed class TemporaryFolder : IDisposable
{
    public TemporaryFolder() => Path = Directory.CreateTempSubdirectory("moldau-storage-").FullName;

    public string Path { get; }

    public void Dispose() => Directory.Delete(Path, recursive: true);
}
