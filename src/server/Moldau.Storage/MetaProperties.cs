using System.Globalization;
using System.Text;
using Moldau.Protocol;
using Moldau.Runtime.Files;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Directories;

namespace Moldau.Storage;

/// <summary>
/// Represents a log directory's <c>meta.properties</c>, version 1: the cluster and node that it belongs to, and its own id (KIP-858).
/// </summary>
/// <param name="ClusterId">The cluster id. A string, since not every cluster id is a Kafka uuid.</param>
/// <param name="NodeId">The node id.</param>
/// <param name="DirectoryId">The directory id; null in files that are older than directory ids.</param>
public sealed record MetaProperties(string ClusterId, BrokerId NodeId, Uuid? DirectoryId)
{
    private const string MembershipProperty = OwnEntries.Membership;

    /// <summary>The name of the file.</summary>
    public const string FileName = "meta.properties";

    /// <summary>
    /// Gets how the node has got its cluster id. Written only until its metadata log has committed records; Kafka ignores the property.
    /// </summary>
    public ClusterMembership Membership { get; init; }

    /// <summary>
    /// Reads the properties of a directory, from their copy if that is intact. Returns null if there are none: the directory is not
    /// formatted.
    /// </summary>
    /// <exception cref="CheckpointException">The file is damaged, and has no intact copy.</exception>
    public static MetaProperties? Read(IFileSystem files, string directory) =>
        MetaPropertiesCopy.Read(files, directory)
        ?? (
            AtomicFile.Read(files, directory, FileName, Limits.SmallFileBytesMax) is { } text
                ? Parse(Path.Join(directory, FileName), text)
                : null
        );

    /// <summary>Parses the content of a file.</summary>
    /// <exception cref="CheckpointException">The content is damaged.</exception>
    internal static MetaProperties Parse(string path, string text)
    {
        Dictionary<string, string> properties = Parse(text);
        if (!properties.TryGetValue("version", out string? version))
            throw new CheckpointException(path, "no version");
        if (version != "1")
            throw new CheckpointException(path, $"version '{version}' is unknown");
        if (!properties.TryGetValue("cluster.id", out string? cluster) || cluster.Length == 0)
            throw new CheckpointException(path, "no cluster.id");
        string? node = properties.GetValueOrDefault("node.id");
        if (!int.TryParse(node, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out int nodeId))
            throw new CheckpointException(path, "no node.id");
        Uuid? directoryId = null;
        if (properties.TryGetValue("directory.id", out string? id))
            directoryId = Uuid.TryParse(id, out Uuid parsed)
                ? parsed
                : throw new CheckpointException(path, $"directory.id '{id}' is not a valid id");
        properties.TryGetValue(MembershipProperty, out string? membership);
        return new MetaProperties(cluster, (BrokerId)nodeId, directoryId)
        {
            Membership = Enum.TryParse(membership, ignoreCase: true, out ClusterMembership known) ? known : ClusterMembership.Settled,
        };
    }

    /// <summary>Writes the file, atomically and durably. Blocking: flushes.</summary>
    public void Write(IFileSystem files, string directory)
    {
        // First, because the copy counts where the two differ.
        AtomicFile.Remove(files, directory, MetaPropertiesCopy.Name);
        AtomicFile.Write(files, directory, FileName, Format());
    }

    /// <summary>Writes the file with ids that are final, and the copy from which damage to it is repaired. Blocking: flushes.</summary>
    public void Settle(IFileSystem files, string directory)
    {
        MetaProperties settled = this with { Membership = ClusterMembership.Settled };
        settled.Write(files, directory);
        if (DirectoryId is not null)
            MetaPropertiesCopy.Write(files, directory, settled);
    }

    /// <summary>Returns the content of the file.</summary>
    internal string Format()
    {
        var text = new StringBuilder("#\n");
        text.Append(CultureInfo.InvariantCulture, $"node.id={NodeId.Value}\n");
        if (DirectoryId is { } id)
            text.Append(CultureInfo.InvariantCulture, $"directory.id={id}\n");
        text.Append(CultureInfo.InvariantCulture, $"version=1\ncluster.id={ClusterId}\n");
        if (Membership != ClusterMembership.Settled)
            text.Append(CultureInfo.InvariantCulture, $"{MembershipProperty}={Membership.ToString().ToLowerInvariant()}\n");
        return text.ToString();
    }

    // Parses the subset of Java's properties format that these files use: comments, '=' or ':' as separator, and escapes of these two.
    private static Dictionary<string, string> Parse(string text)
    {
        var properties = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (string raw in text.Split('\n'))
        {
            string line = raw.Trim();
            if (line.Length == 0 || line[0] is '#' or '!')
                continue;
            int separator = line.AsSpan().IndexOfAny('=', ':');
            if (separator <= 0)
                continue;
            properties[line[..separator].Trim()] = line[(separator + 1)..].Trim().Replace("\\", "", StringComparison.Ordinal);
        }

        return properties;
    }
}
