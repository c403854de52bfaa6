using System.Globalization;
using Moldau.Broker.Configuration;
using Moldau.Metadata.Configuration;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Files;

namespace Moldau.Broker.Backups.Restoring;

/// <summary>
/// Represents the file in the directory of a restored node with which <c>moldau start --data</c> needs no other option. It has no
/// credentials.
/// </summary>
/// <param name="Node">The number of the node.</param>
/// <param name="Cluster">The addresses of all nodes; null for a single one.</param>
/// <param name="Keys">The settings for the store.</param>
internal sealed record RestoredSettings(int Node, string? Cluster, IReadOnlyList<KeyValuePair<string, string>> Keys)
{
    /// <summary>The name of the file.</summary>
    public const string FileName = "restored.properties";

    private const string NodeKey = "node",
        ClusterKey = "cluster";
    private const int FileBytesMax = 1 << 20;

    /// <summary>Reads the file of a directory. Returns null if there is none.</summary>
    /// <exception cref="IOException">It cannot be read.</exception>
    public static RestoredSettings? Read(IFileSystem files, string directory)
    {
        if (AtomicFile.Read(files, directory, FileName, FileBytesMax) is not { } text)
            return null;
        try
        {
            Dictionary<string, string> keys = new(StringComparer.Ordinal);
            foreach ((string key, string value) in PropertiesText.Parse(text))
                keys[key] = value;
            keys.Remove(ClusterKey, out string? cluster);
            keys.Remove(NodeKey, out string? node);
            return new RestoredSettings(int.Parse(node ?? "1", CultureInfo.InvariantCulture), cluster, [.. keys]);
        }
        catch (Exception malformed) when (malformed is FormatException or OverflowException)
        {
            throw new CheckpointException(Path.Join(directory, FileName), malformed.Message);
        }
    }

    /// <summary>Returns the settings that a configuration leaves open. It may name its store in the words of Aiven's plugin.</summary>
    public IEnumerable<KeyValuePair<string, string>> Besides(IReadOnlyCollection<string> given) =>
        Keys.Where(each =>
            !given.Contains(each.Key)
            && !(
                each.Key == MoldauKeys.Store.Name
                && given.Any(static key => key.EndsWith("storage.backend.class", StringComparison.Ordinal))
            )
        );

    /// <summary>Writes the file. Blocking.</summary>
    public void Write(IFileSystem files, string directory)
    {
        IEnumerable<KeyValuePair<string, string>> place = Cluster is null ? [] : [new(NodeKey, $"{Node}"), new(ClusterKey, Cluster)];
        AtomicFile.Write(
            files,
            directory,
            FileName,
            $"# Defaults of 'moldau start' for this directory.\n{PropertiesLines.Of(place.Concat(Keys))}"
        );
    }
}
