using Moldau.Broker.Configuration;
using Moldau.Configuration;
using Moldau.Protocol;
using Moldau.Runtime.Files;
using Moldau.Storage;
using Moldau.Storage.Checkpoints;

namespace Moldau.Broker.Node.Inheriting;

/// <summary>
/// Keeps the inherited settings in the metadata log directory, so that a broker has them before it opens its logs, and while all others
/// are down. Blocking.
/// </summary>
internal sealed class InheritedFile(IFileSystem files, string directory)
{
    public const string Name = OwnFiles.InheritedSettings;

    private const string ClusterKey = "cluster.id",
        Head = "# Settings that this broker has inherited from its cluster. Keys in its own configuration take precedence.\n";
    private const int FileBytesMax = 1 << 20;

    /// <summary>Gets the id of the cluster to which the directory belongs; null if it is not formatted.</summary>
    public string? ClusterId => MetaProperties.Read(files, directory)?.ClusterId;

    /// <summary>Returns the settings; null if there are none, or they are those of another cluster, as in a detached copy.</summary>
    /// <exception cref="IOException">The file cannot be read.</exception>
    public Dictionary<string, string>? Read()
    {
        if (AtomicFile.Read(files, directory, Name, FileBytesMax) is not { } text)
            return null;
        Dictionary<string, string> settings;
        try
        {
            settings = PropertiesText.Parse(text).ToDictionary(StringComparer.Ordinal);
        }
        catch (FormatException malformed)
        {
            throw new CheckpointException(Path.Join(directory, Name), malformed.Message);
        }

        return settings.Remove(ClusterKey, out string? cluster) && cluster == ClusterId ? settings : null;
    }

    /// <summary>Writes the settings.</summary>
    /// <exception cref="IOException">The disk has failed.</exception>
    public void Write(string clusterId, IReadOnlyDictionary<string, string> settings) =>
        AtomicFile.Write(
            files,
            directory,
            Name,
            Head + PropertiesLines.Of(settings.OrderBy(static each => each.Key, StringComparer.Ordinal).Prepend(new(ClusterKey, clusterId)))
        );
}
