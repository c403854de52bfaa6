using Moldau.Broker;
using Moldau.Broker.Configuration;
using Moldau.Broker.Quorum;
using Moldau.Commands.Storage;
using Moldau.Metadata.Configuration;
using Moldau.Operations;
using Moldau.Operations.Diagnosing;
using Moldau.Restore;
using Moldau.Starting;

namespace Moldau.Commands.Stores;

/// <summary>Represents the nodes that a restore makes, and the commands that start them.</summary>
/// <param name="Nodes">The nodes.</param>
/// <param name="Files">The properties file of each, with its options; empty if they have none.</param>
internal sealed record RestoreNodes(IReadOnlyList<NewNode> Nodes, IReadOnlyList<(string Path, NodeOptions Options)> Files)
{
    /// <summary>Gets whether each broker has a file with the secret of the backup.</summary>
    public bool HaveSecret =>
        Files.Count > 0
        && Files.Zip(Nodes).All(static each => !each.Second.IsBroker || each.First.Options.Values.Get(BackupConfigKeys.Secret) is [_, ..]);

    /// <summary>Returns the nodes that the options describe.</summary>
    /// <param name="data"><c>--data</c>.</param>
    /// <param name="cluster"><c>--cluster</c>.</param>
    /// <param name="files"><c>--node-config</c>.</param>
    /// <exception cref="UsageException">They describe no cluster.</exception>
    public static RestoreNodes Of(string data, string? cluster, IReadOnlyList<string> files)
    {
        if (string.IsNullOrWhiteSpace(data) || Path.GetFullPath(data).Contains(','))
            throw new UsageException("--data: expected a directory, without a comma in its path");
        if (cluster is not null && files.Count > 0)
            throw new UsageException("--cluster cannot be used with --node-config, whose files have the addresses");
        string root = Path.TrimEndingDirectorySeparator(Path.GetFullPath(data));
        if (cluster is null && files.Count == 0)
            return new RestoreNodes([new NewNode(OfflineNode.Files, root)], []);
        (string Path, NodeOptions Options)[] loaded = [.. files.Select(static file => (Path.GetFullPath(file), Load(file)))];
        NewNode NodeIn(int id) => new(OfflineNode.Files, Path.Join(root, $"node{id}"));
        NewNode[] nodes = cluster is null
            ? [.. loaded.Select(each => Describe(NodeIn(each.Options.NodeId), each.Options))]
            : [.. Enumerable.Range(1, ClusterAddresses.Parse(cluster).Length).Select(NodeIn)];
        if (cluster is null)
            Check(loaded);
        IEnumerable<string> entries = Directory.Exists(root) ? Directory.EnumerateFileSystemEntries(root) : [];
        return entries.Except(nodes.Select(static node => node.Directory)).All(static path => Path.GetFileName(path) == "lost+found")
            ? new RestoreNodes(nodes, loaded)
            : throw NewDirectories.NotEmpty(root);
    }

    /// <summary>Returns the command that starts each node.</summary>
    /// <param name="needsFiles">Whether a node without a file of its own needs one, for which the command has a placeholder.</param>
    public IEnumerable<ShellCommand> StartCommands(bool needsFiles)
    {
        foreach ((int index, NewNode node) in Nodes.Index())
        {
            string? file =
                Files.Count > 0 ? Files[index].Path
                : needsFiles ? $"FILE_OF_NODE_{index + 1}"
                : null;
            ShellCommand start = (file is null ? ShellCommand.Of("start") : ShellCommand.Of("start").With("--config", file)).With(
                "--data",
                node.Directory
            );
            yield return Files.Count > 0 && Files[index].Options.Values.Has(QuorumKeys.MetadataLogDir)
                ? start.With("--set", $"{QuorumKeys.MetadataLogDir.Name}={node.Directory}")
                : start;
        }
    }

    // The store may have been an option of the node, and not in its file.
    private static NodeOptions Load(string file) =>
        new StartSettings(file, null, null, [$"{BackupConfigKeys.Enable.Name}=false"]).Load().Options;

    private static NewNode Describe(NewNode node, NodeOptions options)
    {
        NodeRoles roles = NodeRoles.Of(options.Values);
        bool isDynamicVoter = roles.IsController && options.Values.Get(QuorumKeys.ControllerQuorumVoters) is not { Count: > 0 };
        return node with { Id = options.NodeId, IsBroker = roles.IsBroker, Voter = isDynamicVoter ? options.ControllerListeners[0] : null };
    }

    private static void Check((string Path, NodeOptions Options)[] files)
    {
        int[] ids = [.. files.Select(static each => each.Options.NodeId)];
        if (ids.Distinct().Count() < ids.Length)
            throw new UsageException("--node-config: two files have the same node.id");
        NodeRoles[] roles = [.. files.Select(static each => NodeRoles.Of(each.Options.Values))];
        if (!roles.Any(static each => each.IsBroker) || !roles.Any(static each => each.IsController))
            throw new UsageException("--node-config: give the file of each node. A cluster needs a broker and a controller");
        foreach ((string path, NodeOptions options) in files)
        {
            IReadOnlyList<string> voters = options.Values.Get(QuorumKeys.ControllerQuorumVoters) ?? [];
            if (voters.Select(ControllerAddress.ParseVoter).FirstOrDefault(voter => !ids.Contains(voter.Id)) is { } missing)
                throw new UsageException($"--node-config {path}: it names the voter {missing.Id}, whose file is missing");
            if (voters.Count == 0 && files.Length > 1 && NodeRoles.Of(options.Values).IsController && !NamesOwnHost(options))
                throw new UsageException(
                    $"--node-config {path}: the other voters need the host of its controller listener. Add it to advertised.listeners"
                );
        }
    }

    // Otherwise the host would be that of the machine on which the restore runs.
    private static bool NamesOwnHost(NodeOptions options)
    {
        ListenerOptions listener = options.ControllerListeners[0];
        return !OwnAddress.IsAnyHost(listener.Host)
            || (options.Values.Get(ListenerKeys.AdvertisedListeners) ?? []).Any(each =>
                each.StartsWith($"{listener.Name}://", StringComparison.OrdinalIgnoreCase)
                && each.Contains(listener.AdvertisedHost, StringComparison.Ordinal)
            );
    }
}
