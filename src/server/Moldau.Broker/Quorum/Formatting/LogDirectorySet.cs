using Moldau.Protocol;
using Moldau.Runtime.Files;
using Moldau.Storage;
using Moldau.Storage.Checkpoints;

namespace Moldau.Broker.Quorum.Formatting;

/// <summary>Represents the log directories of a node and their <c>meta.properties</c>.</summary>
public sealed class LogDirectorySet
{
    private readonly SortedDictionary<string, MetaProperties> formatted = new(StringComparer.Ordinal);
    private readonly SortedSet<string> empty = new(StringComparer.Ordinal);
    private readonly SortedDictionary<string, IOException> unusable = new(StringComparer.Ordinal);

    private LogDirectorySet() { }

    /// <summary>Gets the directories with a <c>meta.properties</c>.</summary>
    public IReadOnlyDictionary<string, MetaProperties> Formatted => formatted;

    /// <summary>Gets the directories that have no <c>meta.properties</c> or do not exist.</summary>
    public IReadOnlySet<string> Unformatted => empty;

    /// <summary>Gets the directories that cannot be read, with the reasons.</summary>
    public IReadOnlyDictionary<string, IOException> Unusable => unusable;

    /// <summary>Gets the cluster id of the formatted directories; null if there are none.</summary>
    public string? ClusterId => formatted.Count > 0 ? formatted.Values.First().ClusterId : null;

    /// <summary>Reads the <c>meta.properties</c> of all directories.</summary>
    /// <exception cref="UnreadableMetaPropertiesException">A file is damaged.</exception>
    public static LogDirectorySet Load(IFileSystem files, IEnumerable<string> directories)
    {
        var set = new LogDirectorySet();
        foreach (string directory in directories)
        {
            try
            {
                if (MetaProperties.Read(files, directory) is { } properties)
                    set.formatted[directory] = properties;
                else
                    set.empty.Add(directory);
            }
            catch (CheckpointException broken)
            {
                throw new UnreadableMetaPropertiesException(directory, broken.Message);
            }
            catch (IOException broken)
            {
                set.unusable[directory] = broken;
            }
        }

        return set;
    }

    /// <summary>Checks that all formatted directories belong to this node and cluster, and that none is a copy of another.</summary>
    /// <param name="nodeId"><c>node.id</c>.</param>
    /// <param name="clusterId">The expected cluster id; null if the directories only have to agree.</param>
    /// <exception cref="LogDirectoryException">A directory fails a check.</exception>
    public void Verify(BrokerId nodeId, string? clusterId = null)
    {
        string? expected = clusterId ?? ClusterId;
        var owners = new Dictionary<Uuid, string>();
        foreach ((string directory, MetaProperties properties) in formatted)
        {
            if (properties.ClusterId != expected)
                throw new ClusterIdMismatchException(directory, expected!, properties.ClusterId);
            if (properties.NodeId != nodeId)
                throw new NodeIdMismatchException(directory, nodeId, properties.NodeId);
            if (properties.DirectoryId is not { } id)
                continue;
            if (!owners.TryAdd(id, directory))
                throw new DuplicateDirectoryIdException(directory, owners[id], id);
        }
    }

    /// <summary>Returns the properties of a directory.</summary>
    /// <exception cref="NotFormattedException">The directory is not formatted.</exception>
    public MetaProperties Require(string directory) => formatted.GetValueOrDefault(directory) ?? throw new NotFormattedException(directory);
}
