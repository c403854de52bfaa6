using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Broker.Controllers;
using Moldau.Metadata;
using Moldau.Metadata.Configuration;
using Moldau.Protocol;
using Moldau.Protocol.Transport;
using Moldau.Storage;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Files;
using Moldau.Tiering.Backups;

namespace Moldau.Broker.Backups.Restoring;

/// <summary>
/// Represents the directories of the new nodes while they are filled. They get their <c>meta.properties</c> last: a node starts in no
/// directory that has other files and not that one.
/// </summary>
internal sealed class NewDirectories(IReadOnlyList<NewNode> nodes, IScheduler scheduler)
{
    private const string Unfinished = "restore-is-unfinished";

    private readonly List<LogStore> stores = [];
    private readonly Uuid[] ids = [.. nodes.Select(_ => RandomIds.Next(scheduler))];
    private int placed;

    /// <summary>Gets the ids of the directories, by node.</summary>
    public IReadOnlyList<Uuid> Ids => ids;

    /// <summary>Checks that the directories are empty or do not exist. Blocking.</summary>
    /// <exception cref="BackupException">One is not.</exception>
    public static void RequireEmpty(IEnumerable<NewNode> nodes)
    {
        foreach ((IFileSystem files, string directory) in nodes)
        {
            if (
                files.DirectoryExists(directory)
                && files.ListFiles(directory).Concat(files.ListDirectories(directory)).Any(static name => name != "lost+found")
            )
                throw new BackupException(
                    $"{directory} is not empty. A restore makes a new cluster: name a new directory, or empty this one"
                );
        }
    }

    /// <summary>Creates and opens the directories.</summary>
    public async Task OpenAsync()
    {
        foreach ((IFileSystem files, string directory) in nodes)
        {
            await scheduler.RunBlocking(() =>
            {
                files.CreateDirectory(directory);
                AtomicFile.Write(
                    files,
                    directory,
                    Unfinished,
                    "'moldau restore' has not finished. Empty this directory and run it again.\n"
                );
            });
            // Closing flushes everything.
            var options = new LogStoreOptions
            {
                Directories = [directory],
                FlushPolicy = FlushPolicy.PageCache,
                JournalBytes = 0,
            };
            stores.Add(await LogStore.OpenAsync(options, files, scheduler, NullLogger.Instance));
        }
    }

    /// <summary>Chooses the nodes of the next partition, in turn.</summary>
    public int[] Place(int replicas)
    {
        int first = placed++;
        return [.. Enumerable.Range(first, Math.Clamp(replicas, 1, nodes.Count)).Select(index => index % nodes.Count + 1)];
    }

    /// <summary>Creates the logs of a partition.</summary>
    public async Task<PartitionLog[]> CreateAsync(TopicSource topic, int partition, int[] replicas)
    {
        SavedTopic saved = topic.Topic;
        LogConfig config = LogConfig.Default with { IsTiered = topic.IsTiered };
        if (int.TryParse(saved.Config(TopicKeys.SegmentBytes.Name), out int segmentBytes))
            config = config with { SegmentBytes = segmentBytes };
        PartitionLog[] logs = [];
        await scheduler.RunBlocking(() =>
            logs = Array.ConvertAll(replicas, node => stores[node - 1].Create(new TopicPartition(saved.Name, partition), saved.Id, config))
        );
        return logs;
    }

    /// <summary>Closes the logs, as a node does that stops.</summary>
    /// <exception cref="IOException">They are complete, and a disk has failed.</exception>
    public async Task CloseAsync(bool isComplete)
    {
        await Task.WhenAll(stores.Select(store => store.CloseAsync(isComplete, NewMetadataLog.BrokerEpoch)));
        if (isComplete && stores.Select(static store => store.Directories[0]).FirstOrDefault(static each => each.IsOffline) is { } failed)
            throw new IOException($"{failed.Path} cannot be written: {failed.Failure!.Message}", failed.Failure);
    }

    /// <summary>Writes the metadata log and the settings of each node.</summary>
    public Task WriteMetadataAsync(List<MetadataRecord> records, long offset, RestoredSettings settings, long nowMs) =>
        scheduler.RunBlocking(() =>
        {
            foreach ((int index, (IFileSystem files, string directory)) in nodes.Index())
            {
                NewMetadataLog.Write(
                    files,
                    NewMetadataLog.FolderIn(directory),
                    records,
                    offset,
                    settings.Cluster is null ? ids[0] : null,
                    nowMs
                );
                (settings with { Node = index + 1 }).Write(files, directory);
            }
        });

    /// <summary>Makes the directories those of a cluster.</summary>
    public Task FormatAsync(string clusterId) =>
        scheduler.RunBlocking(() =>
        {
            foreach ((int index, (IFileSystem files, string directory)) in nodes.Index())
            {
                new MetaProperties(clusterId, (BrokerId)(index + 1), ids[index]).Write(files, directory);
                files.DeleteFile(Path.Join(directory, Unfinished));
                if (Path.GetDirectoryName(directory) is { Length: > 0 } parent)
                    files.FlushDirectory(parent);
            }
        });
}
