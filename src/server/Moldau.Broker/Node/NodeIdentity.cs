using Moldau.Broker.Configuration;
using Moldau.Broker.Quorum;
using Moldau.Broker.Quorum.Formatting;
using Moldau.Broker.Quorum.Healing;
using Moldau.Broker.Quorum.Membership;
using Moldau.Broker.Quorum.Snapshots;
using Moldau.Metadata.Configuration;
using Moldau.Protocol;
using Moldau.Raft;
using Moldau.Runtime;
using Moldau.Runtime.Files;
using Moldau.Storage;
using Moldau.Storage.Inspection;

namespace Moldau.Broker.Node;

/// <summary>
/// Represents the identity that a node reads from its log directories: the cluster id and the id of the metadata log directory.
/// </summary>
internal sealed record NodeIdentity(string ClusterId, Uuid MetadataDirectoryId)
{
    /// <summary>Gets how the node has got the cluster id.</summary>
    public ClusterMembership Membership { get; init; }

    /// <summary>Gets whether the log directories were formatted before this start.</summary>
    public bool WasFormatted { get; init; }

    /// <summary>Reads the <c>meta.properties</c> of all log directories. Formats new directories first if the options allow it.</summary>
    /// <exception cref="LogDirectoryException">The metadata log directory is not formatted, or a directory belongs to another cluster or
    /// node.</exception>
    /// <exception cref="NodeStartException">The configuration has no log directory, or no listener for clients.</exception>
    /// <param name="options">The configuration.</param>
    /// <param name="files">The file system.</param>
    /// <param name="scheduler">Provides random ids, and runs what blocks.</param>
    /// <param name="findCluster">Returns the cluster of the configured voters; null if the node may begin a new one.</param>
    public static async Task<NodeIdentity> OpenAsync(
        NodeOptions options,
        IFileSystem files,
        IScheduler scheduler,
        Func<Task<FoundCluster?>> findCluster
    )
    {
        Check(options);
        LogDirectorySet directories = LogDirectorySet.Load(files, options.LogDirs.Append(options.MetadataLogDir).Distinct());
        if (directories.Unusable.TryGetValue(options.MetadataLogDir, out IOException? broken))
            throw new UnusableDirectoryException(options.MetadataLogDir, broken);
        ClusterMembership membership = directories.Formatted.GetValueOrDefault(options.MetadataLogDir)?.Membership ?? default;
        bool wasFormatted = directories.Formatted.Count > 0;
        FoundCluster? found = null;
        if (options.FormatsOnStart && !wasFormatted)
        {
            RequireKnownCluster(options);
            IReadOnlyList<string> voters = options.Values.Get(QuorumKeys.ControllerQuorumVoters) ?? [];
            if (voters.Any(voter => ControllerAddress.ParseVoter(voter).Id != options.NodeId))
            {
                found = await findCluster();
                membership = found?.Membership ?? ClusterMembership.Proposed;
            }
        }

        if (membership != ClusterMembership.Settled)
            await scheduler.RunBlocking(() => Align(options, files, directories));
        // As in Kafka, a new data directory is formatted if the metadata log directory is: it is a disk that was added or replaced.
        if (options.FormatsOnStart || directories.Formatted.ContainsKey(options.MetadataLogDir))
        {
            FormatOptions format = FormatOptionsOf(options) with { NewClusterId = found?.Id, Membership = membership };
            directories = await new StorageFormatter(files, scheduler).EnsureFormattedAsync(format);
        }

        directories.Verify((BrokerId)options.NodeId);
        if (directories.Unformatted.Contains(options.MetadataLogDir))
            throw new NotFormattedException(options.MetadataLogDir);
        RequireOneMetadataLog(options, files, directories);
        Uuid? id = directories.Formatted[options.MetadataLogDir].DirectoryId;
        if (directories.Formatted.Values.Any(properties => properties.DirectoryId is null))
            await scheduler.RunBlocking(() => id = AddDirectoryIds(options, files, scheduler, directories));
        return new NodeIdentity(directories.ClusterId!, id!.Value) { Membership = membership, WasFormatted = wasFormatted };
    }

    /// <summary>Replaces the cluster id that this node had proposed for a new cluster, while the node is stopped.</summary>
    /// <exception cref="IOException">The disk of the metadata log has failed.</exception>
    public static void Join(NodeOptions options, IFileSystem files, FoundCluster cluster)
    {
        string folder = Path.Join(options.MetadataLogDir, RaftNode.Partition.ToString());
        // A node with records gives way only to committed metadata. It has got these while it stopped, and they may be committed.
        if (cluster.Membership == ClusterMembership.Proposed && DataFileNames.HasRecords(files, folder))
            return;
        // First, because with the promises a log without its records would count as damaged.
        PromiseStore.Delete(files, options.MetadataLogDir);
        // Records of an election that this node has won before. Nothing in them was committed.
        foreach (string name in files.ListFiles(folder))
            if (name != QuorumStateFile.Name && name != SnapshotNames.Of(OffsetAndEpoch.Bootstrap))
                files.DeleteFile(Path.Join(folder, name));
        files.FlushDirectory(folder);
        MetaProperties before = MetaProperties.Read(files, options.MetadataLogDir)!;
        // The next start changes the other directories.
        (before with { ClusterId = cluster.Id, Membership = cluster.Membership }).Write(files, options.MetadataLogDir);
    }

    /// <summary>Records that the cluster id is final, because the node has committed metadata of the cluster.</summary>
    /// <exception cref="IOException">A disk has failed.</exception>
    public static void Settle(NodeOptions options, IFileSystem files)
    {
        foreach (string directory in options.LogDirs.Append(options.MetadataLogDir).Distinct())
            if (MetaProperties.Read(files, directory) is { Membership: not ClusterMembership.Settled } unsettled)
                unsettled.Settle(files, directory);
    }

    // Join was interrupted, or has just changed the metadata log directory only.
    private static void Align(NodeOptions options, IFileSystem files, LogDirectorySet directories)
    {
        if (!directories.Formatted.TryGetValue(options.MetadataLogDir, out MetaProperties? metadata))
            return;
        foreach ((string directory, MetaProperties other) in directories.Formatted)
            if (other.Membership != ClusterMembership.Settled && other.ClusterId != metadata.ClusterId)
                (other with { ClusterId = metadata.ClusterId, Membership = metadata.Membership }).Write(files, directory);
    }

    // Directories that were formatted before KIP-858 have no id. Returns the id of the metadata log directory.
    private static Uuid AddDirectoryIds(NodeOptions options, IFileSystem files, IScheduler scheduler, LogDirectorySet directories)
    {
        Uuid metadata = default;
        foreach ((string directory, MetaProperties found) in directories.Formatted)
        {
            Uuid id = found.DirectoryId ?? RandomIds.Next(scheduler);
            if (directory == options.MetadataLogDir)
                metadata = id;
            if (found.DirectoryId is not null)
                continue;
            try
            {
                (found with { DirectoryId = id }).Write(files, directory);
            }
            catch (IOException broken)
            {
                // The failure of a data directory is handled when its logs are opened: the directory is then offline.
                if (directory == options.MetadataLogDir)
                    throw new UnusableDirectoryException(directory, broken);
            }
        }

        return metadata;
    }

    private static void RequireOneMetadataLog(NodeOptions options, IFileSystem files, LogDirectorySet directories)
    {
        foreach (string directory in directories.Formatted.Keys)
        {
            string folder = Path.Join(directory, RaftNode.Partition.ToString());
            if (directory != options.MetadataLogDir && files.DirectoryExists(folder))
                throw new NodeStartException(
                    $"{folder} is a metadata log outside of the metadata log directory {options.MetadataLogDir}; "
                        + "set metadata.log.dir to the directory that contains the metadata log of this node"
                );
        }
    }

    private static void Check(NodeOptions options)
    {
        if (options.LogDirs.Count == 0)
            throw new NodeStartException("log.dirs is empty");
        if (NodeRoles.OrBoth(options.Values).IsBroker && !options.Listeners.Any(listener => listener.ServesBroker))
            throw new NodeStartException("listeners has no listener for clients");
    }

    // Without the list of voters, a new node cannot know the id of its cluster.
    private static void RequireKnownCluster(NodeOptions options)
    {
        if (options.Values.Get(QuorumKeys.ControllerQuorumVoters) is { Count: > 0 })
            return;
        bool isAlone =
            options.Values.Get(QuorumKeys.ControllerQuorumBootstrapServers) is not { Count: > 1 }
            && NodeRoles.OrBoth(options.Values).IsController;
        if (!isAlone)
            throw new NodeStartException(
                "this node joins a cluster whose id it cannot know: format it first with 'moldau storage format --cluster-id ID', "
                    + "or set controller.quorum.voters"
            );
    }

    /// <summary>Returns how a node formats its directories, without a cluster id. A controller without voters is the only one.</summary>
    public static FormatOptions FormatOptionsOf(NodeOptions options)
    {
        ListenerOptions? controller = options.ControllerListeners is [var first, ..] ? first : null;
        bool isController = NodeRoles.OrBoth(options.Values).IsController;
        IReadOnlyList<string> voters = options.Values.Get(QuorumKeys.ControllerQuorumVoters) ?? [];
        return new FormatOptions
        {
            // Empty: the id of the formatted directories, or a new one if there are none.
            ClusterId = "",
            NodeId = (BrokerId)options.NodeId,
            Directories = options.LogDirs,
            MetadataDirectory = options.MetadataLogDir,
            IsController = isController,
            ControllerListener = controller?.Name ?? "CONTROLLER",
            ControllerAddress = (controller?.AdvertisedHost ?? "", controller?.AdvertisedPort ?? 0),
            HasConfiguredVoters = voters.Count > 0,
            Quorum = voters.Count > 0 || !isController ? InitialQuorum.Unspecified : InitialQuorum.Standalone,
        };
    }
}
