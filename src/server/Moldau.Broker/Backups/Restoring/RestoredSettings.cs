using System.Globalization;
using Moldau.Broker.Configuration;
using Moldau.Configuration;
using Moldau.Metadata.Configuration;
using Moldau.Protocol;
using Moldau.Runtime.Files;
using Moldau.Storage.Checkpoints;
using Moldau.Tiering.Backups;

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
    public const string FileName = OwnFiles.RestoredSettings;

    /// <summary>The key of <see cref="DrillOf"/>.</summary>
    public const string DrillKey = "drill.of";

    /// <summary>The key of <see cref="CopyOf"/>.</summary>
    public const string CopyKey = "copy.of";

    private const string NodeKey = "node",
        ClusterKey = "cluster",
        OriginKey = "origin.cluster.id",
        RequiredKey = "requires";
    private const int FileBytesMax = 1 << 20;

    /// <summary>Gets the id of the cluster whose backup was restored; null after an earlier release, and for a detached copy.</summary>
    public string? OriginId { get; init; }

    /// <summary>Gets the store of that cluster if it was not taken over; otherwise null.</summary>
    public string? DrillOf { get; init; }

    /// <summary>Gets the id of the cluster from which this copy was detached; null after a restore, and after earlier releases.</summary>
    public string? CopyOf { get; init; }

    /// <summary>Gets the security features without which a broker does not start.</summary>
    public Protections Required { get; init; }

    /// <summary>Reads the file of a directory. Returns null if there is none.</summary>
    /// <exception cref="IOException">It cannot be read.</exception>
    public static RestoredSettings? Read(IFileSystem files, string directory)
    {
        if (AtomicFile.Read(files, directory, FileName, FileBytesMax) is not { } text)
            return null;
        try
        {
            Dictionary<string, string> keys = PropertiesText.Parse(text).ToDictionary(StringComparer.Ordinal);
            keys.Remove(ClusterKey, out string? cluster);
            keys.Remove(NodeKey, out string? node);
            keys.Remove(OriginKey, out string? origin);
            keys.Remove(DrillKey, out string? drill);
            keys.Remove(CopyKey, out string? copied);
            keys.Remove(RequiredKey, out string? required);
            return new RestoredSettings(int.Parse(node ?? "1", CultureInfo.InvariantCulture), cluster, [.. keys])
            {
                OriginId = origin,
                DrillOf = drill,
                CopyOf = copied,
                Required = required is { Length: > 0 } ? Enum.Parse<Protections>(required, ignoreCase: true) : Protections.None,
            };
        }
        catch (Exception malformed) when (malformed is FormatException or OverflowException or ArgumentException)
        {
            throw new CheckpointException(Path.Join(directory, FileName), malformed.Message);
        }
    }

    /// <summary>Returns why a node must not start with a configuration; null if it may.</summary>
    public string? FindObjection(NodeOptions options)
    {
        Protections lacking = NodeRoles.OrBoth(options.Values).IsBroker ? Required & ~NodeProtections.Of(options) : Protections.None;
        return lacking == Protections.None
            ? null
            : $"{options.MetadataLogDir} is restored from a cluster with {NodeProtections.Describe(Required)}, and this node would serve "
                + $"its data without {NodeProtections.Describe(lacking)}. Start it with --config and the file of a secured node. Only to "
                + $"run it unprotected, remove the line '{RequiredKey}' from {Path.Join(options.MetadataLogDir, FileName)}";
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
        (string Key, string? Value)[] facts =
        [
            (NodeKey, Cluster is null ? null : $"{Node}"),
            (ClusterKey, Cluster),
            (OriginKey, OriginId),
            (DrillKey, DrillOf),
            (CopyKey, CopyOf),
            (RequiredKey, Required == Protections.None ? null : $"{Required}"),
        ];
        IEnumerable<KeyValuePair<string, string>> known =
            from fact in facts
            where fact.Value is not null
            select KeyValuePair.Create(fact.Key, fact.Value);
        string text = $"# Defaults of 'moldau start' for this directory.\n{PropertiesLines.Of(known.Concat(Keys))}";
        AtomicFile.Write(files, directory, FileName, text);
    }
}
