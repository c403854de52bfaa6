using Moldau.Broker.Quorum.Snapshots;
using Moldau.Metadata;
using Moldau.Metadata.Control;
using Moldau.Protocol;
using Moldau.Raft;
using Moldau.Runtime;
using Moldau.Runtime.Files;
using Moldau.Storage;
using Moldau.Storage.Checkpoints;

namespace Moldau.Broker.Quorum.Formatting;

/// <summary>
/// Formats log directories as Kafka 4.4's storage tool does. Writes the first checkpoint of the metadata log with the feature levels, and
/// with the voters of a dynamic quorum, and then <c>meta.properties</c>, which marks the directory as formatted. An interrupted format can
/// be repeated.
/// </summary>
public sealed class StorageFormatter(IFileSystem files, IScheduler scheduler)
{
    // Present in the root of an empty file system.
    private const string LostAndFound = "lost+found";

    /// <summary>Formats the directories that are not yet formatted.</summary>
    /// <exception cref="FormatRefusedException">The options are invalid, or a directory is already formatted and
    /// <see cref="FormatOptions.IgnoreFormatted"/> is not set.</exception>
    /// <exception cref="LogDirectoryException">A directory belongs to another cluster or node, or contains other files.</exception>
    public async Task<FormatResult> FormatAsync(FormatOptions options)
    {
        FormatRules.Check(options);
        BootstrapLevels levels = BootstrapLevels.Of(options);
        if (options.ScramCredentials.Count > 0 && !levels.MetadataVersion.SupportsScram)
            throw new FormatRefusedException("SCRAM is only supported in metadata.version 3.5-IV2 or later.");
        FormatResult? result = null;
        await scheduler.RunBlocking(() => result = Format(options, levels));
        return result!;
    }

    /// <summary>
    /// Formats directories when a node starts. If none is formatted, they belong to a new cluster. If the metadata directory is formatted,
    /// new data directories get its cluster id.
    /// </summary>
    /// <param name="options">The options of the tool; the cluster id is ignored.</param>
    /// <returns>All directories.</returns>
    /// <exception cref="NotFormattedException">The metadata directory of a node with data is missing. A new one would lose all
    /// topics.</exception>
    /// <exception cref="LogDirectoryException">A directory belongs to another cluster or node, or contains other files.</exception>
    public async Task<LogDirectorySet> EnsureFormattedAsync(FormatOptions options)
    {
        LogDirectorySet set = Load(options);
        set.Verify(options.NodeId);
        if (set.Unformatted.Count == 0)
            return set;
        if (set.Formatted.Count > 0)
            set.Require(options.MetadataDirectory);
        string clusterId = set.ClusterId ?? options.NewClusterId ?? NewId().ToString();
        await FormatAsync(options with { ClusterId = clusterId, IgnoreFormatted = true, RequireEmpty = true, SkipUnusable = true });
        set = Load(options);
        set.Verify(options.NodeId);
        return set;
    }

    /// <summary>Returns a new random id for a cluster or a directory.</summary>
    public Uuid NewId() => RandomIds.Next(scheduler);

    private LogDirectorySet Load(FormatOptions options) => LogDirectorySet.Load(files, FormatRules.AllDirectories(options));

    private FormatResult Format(FormatOptions options, BootstrapLevels levels)
    {
        MetadataRecord[] records =
        [
            .. BootstrapMetadata.Records(levels.MetadataVersion, levels.Given),
            .. ScramArguments.Parse(options.ScramCredentials, scheduler),
        ];
        LogDirectorySet set = Load(options);
        set.Verify(options.NodeId, options.ClusterId);
        if (!options.IgnoreFormatted && set.Formatted.Count > 0)
        {
            throw new FormatRefusedException(
                $"Log directory {set.Formatted.Keys.First()} is already formatted. Use --ignore-formatted to ignore this directory and format the others."
            );
        }

        if (!options.SkipUnusable && set.Unusable.Count > 0)
            throw new UnusableDirectoryException(set.Unusable.Keys.First(), set.Unusable.Values.First());
        foreach (string directory in set.Unformatted)
            Attempt(directory, options, () => RequireFree(directory, options));
        List<FormattedDirectory> formatted = [];
        // The metadata directory comes first, so that the next start can complete a format that was interrupted.
        foreach (string directory in set.Unformatted.OrderBy(directory => directory != options.MetadataDirectory))
            Attempt(directory, options, () => formatted.Add(FormatDirectory(directory, options, records, levels.KRaftVersion)));
        return new FormatResult(formatted, levels.MetadataVersion.Name);
    }

    // A data directory on a broken disk is reported when its logs are opened.
    private static void Attempt(string directory, FormatOptions options, Action work)
    {
        try
        {
            work();
        }
        catch (IOException broken) when (broken is not LogDirectoryException)
        {
            if (!options.SkipUnusable || directory == options.MetadataDirectory)
                throw new UnusableDirectoryException(directory, broken);
        }
    }

    private FormattedDirectory FormatDirectory(string directory, FormatOptions options, MetadataRecord[] records, short kraftVersion)
    {
        files.CreateDirectory(directory);
        // What an earlier node has left behind does not bind the new one.
        MarkerFile.Promised.RemoveDurably(files, directory);
        if (Path.GetDirectoryName(directory) is { Length: > 0 } parent)
            files.FlushDirectory(parent);
        FormattedKind kind = FormatRules.KindOf(directory, options);
        Uuid id =
            kind == FormattedKind.DynamicMetadataVoter && options.Quorum == InitialQuorum.InitialControllers
                ? options.InitialControllers.First(controller => controller.NodeId == options.NodeId).DirectoryId
                : NewId();
        if (kind != FormattedKind.Data && FormatRules.HasCheckpoint(options))
            WriteCheckpoint(directory, options, records, kraftVersion, id);
        var properties = new MetaProperties(options.ClusterId, options.NodeId, id) { Membership = options.Membership };
        properties.Write(files, directory);
        return new FormattedDirectory(directory, kind, properties);
    }

    private void WriteCheckpoint(string directory, FormatOptions options, MetadataRecord[] records, short kraftVersion, Uuid directoryId)
    {
        string folder = Path.Join(directory, RaftNode.Partition.ToString());
        files.CreateDirectory(folder);
        files.FlushDirectory(directory);
        long nowMs = scheduler.Time.GetUtcNow().ToUnixTimeMilliseconds();
        using var writer = new SnapshotWriter(
            files,
            folder,
            OffsetAndEpoch.Bootstrap,
            nowMs,
            kraftVersion,
            FormatRules.VotersOf(options, directoryId),
            nowMs
        );
        writer.Complete(records);
    }

    // An interrupted format leaves a checkpoint without meta.properties. Other files are data.
    private void RequireFree(string directory, FormatOptions options)
    {
        if (!files.DirectoryExists(directory))
            return;
        string metadata = RaftNode.Partition.ToString();
        foreach (string name in files.ListDirectories(directory))
        {
            if (name == metadata)
            {
                string? log = files.ListFiles(Path.Join(directory, name)).FirstOrDefault(file => !IsUnfinishedCheckpoint(file));
                if (log is not null)
                    throw new DirectoryNotEmptyException(directory, $"{name}/{log}");
            }
            else if (name != LostAndFound && (options.RequireEmpty || IsPartitionFolder(directory, name)))
                throw new DirectoryNotEmptyException(directory, name);
        }

        if (!options.RequireEmpty)
            return;
        string? other = files.ListFiles(directory).FirstOrDefault(name => name is not (".lock" or "meta.properties.tmp"));
        if (other is not null)
            throw new DirectoryNotEmptyException(directory, other);
    }

    private static bool IsUnfinishedCheckpoint(string file) =>
        file == SnapshotNames.Of(OffsetAndEpoch.Bootstrap) || file.EndsWith(SnapshotNames.PartSuffix, StringComparison.Ordinal);

    private bool IsPartitionFolder(string directory, string name) =>
        files
            .ListFiles(Path.Join(directory, name))
            .Any(file => file.EndsWith(".log", StringComparison.Ordinal) || file == "partition.metadata");
}
