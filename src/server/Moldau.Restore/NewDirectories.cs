using System.Collections.Immutable;
using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Broker;
using Moldau.Broker.Backups.Restoring;
using Moldau.Broker.Quorum.Formatting;
using Moldau.Metadata;
using Moldau.Metadata.Configuration;
using Moldau.Protocol;
using Moldau.Raft;
using Moldau.Runtime;
using Moldau.Runtime.Files;
using Moldau.Storage;
using Moldau.Tiering.Backups;

namespace Moldau.Restore;

/// <summary>
/// Represents the directories of the new nodes while they are filled. They get their <c>meta.properties</c> last: a node starts in no
/// directory that has other files and not that one.
/// </summary>
internal sealed class NewDirectories
{
    private readonly IScheduler scheduler;
    private readonly Target[] targets;
    private readonly Target[] brokers;
    private readonly Dictionary<TopicPartition, long> resumed = [];
    private int placed;

    public NewDirectories(IReadOnlyList<NewNode> nodes, IScheduler scheduler)
    {
        this.scheduler = scheduler;
        targets = [.. nodes.Select((node, index) => new Target(node, node.Id ?? index + 1, RandomIds.Next(scheduler)))];
        brokers = Array.FindAll(targets, static each => each.Node.IsBroker);
    }

    /// <summary>Gets the ids of the brokers, with those of their directories.</summary>
    public IEnumerable<(int Node, ImmutableArray<Uuid> Ids)> Brokers =>
        brokers.Select(static each => (each.Id, ImmutableArray.Create(each.DirectoryId)));

    /// <summary>Gets the bytes of one replica of each log that an earlier restore has downloaded.</summary>
    public long ResumedBytes { get; private set; }

    /// <summary>Checks that the directories are empty, do not exist, or have an interrupted restore. Blocking.</summary>
    /// <exception cref="BackupException">One has something else.</exception>
    public static void RequireUsable(IEnumerable<NewNode> nodes)
    {
        if (nodes.FirstOrDefault(static node => !new UnfinishedRestore(node.Files, node.Directory).IsUsable()) is { } used)
            throw NotEmpty(used.Directory);
    }

    /// <summary>Returns the error for a directory with other content.</summary>
    public static BackupException NotEmpty(string directory) =>
        new($"{directory} is not empty. A restore makes a new cluster: name a new directory, or empty this one");

    /// <summary>Returns the id of a node's directory.</summary>
    public Uuid IdOf(int node) => TargetOf(node).DirectoryId;

    /// <summary>
    /// Returns the offset up to which all replicas of a partition have their records from an earlier restore; 0 if they have none.
    /// </summary>
    public long ResumeOffsetOf(TopicPartition partition) => resumed.GetValueOrDefault(partition);

    /// <summary>Chooses the nodes of the next partition, in turn.</summary>
    public int[] Place(int replicas)
    {
        int first = placed++;
        return [.. Enumerable.Range(first, Math.Clamp(replicas, 1, brokers.Length)).Select(index => brokers[index % brokers.Length].Id)];
    }

    /// <summary>Creates and opens the directories. Of an interrupted restore they keep what this one would write too.</summary>
    /// <param name="logs">All partitions.</param>
    /// <param name="isResumable">Whether a later restore may keep what this one writes. It could not tell gaps from records.</param>
    public async Task OpenAsync(IReadOnlyList<PlacedLog> logs, bool isResumable)
    {
        List<(PlacedLog Log, int Parts)> common = [];
        await scheduler.RunBlocking(() => common = KeepCommon(logs));
        foreach (Target target in targets)
        {
            // Closing flushes everything.
            var options = new LogStoreOptions
            {
                Directories = [target.Node.Directory],
                FlushPolicy = FlushPolicy.PageCache,
                JournalBytes = 0,
            };
            target.Store = await LogStore.OpenAsync(options, target.Node.Files, scheduler, NullLogger.Instance);
        }

        await scheduler.RunBlocking(() =>
        {
            common.ForEach(each => Resume(each.Log, each.Parts));
            foreach (Target target in targets)
                target.Mark.Write(
                    logs.Where(log => isResumable && log.Replicas.Contains(target.Id)).SelectMany(static log => log.Fingerprints())
                );
        });
    }

    /// <summary>Returns the logs of a partition, and creates those that an earlier restore has not.</summary>
    public async Task<PartitionLog[]> CreateAsync(PlacedLog log)
    {
        LogConfig config = LogConfig.Default with { IsTiered = log.Topic.IsTiered };
        if (int.TryParse(log.Topic.Topic.Config(TopicKeys.SegmentBytes.Name), out int segmentBytes))
            config = config with { SegmentBytes = segmentBytes };
        PartitionLog[] logs = [];
        await scheduler.RunBlocking(() =>
        {
            logs =
            [
                .. log
                    .Replicas.Select(node => TargetOf(node).Store!)
                    .Select(store => store.Find(log.Name) ?? store.Create(log.Name, log.Topic.Topic.Id, config)),
            ];
            Array.ForEach(logs, each => each.Config = config);
        });
        return logs;
    }

    /// <summary>Closes the logs, as a node does that stops.</summary>
    /// <exception cref="IOException">They are complete, and a disk has failed.</exception>
    public async Task CloseAsync(bool isComplete)
    {
        LogStore[] stores = [.. targets.Select(static each => each.Store).OfType<LogStore>()];
        await Task.WhenAll(stores.Select(store => store.CloseAsync(isComplete, NewMetadataLog.BrokerEpoch)));
        if (isComplete && stores.Select(static store => store.Directories[0]).FirstOrDefault(static each => each.IsOffline) is { } failed)
            throw new IOException($"{failed.Path} cannot be written: {failed.Failure!.Message}", failed.Failure);
    }

    /// <summary>Writes the metadata log and the settings of each node.</summary>
    public Task WriteMetadataAsync(List<MetadataRecord> records, long offset, RestoredSettings settings, long nowMs) =>
        scheduler.RunBlocking(() =>
        {
            VoterSet? voters =
                settings.Cluster is null && targets is [{ Node.Id: null } only]
                    ? NewMetadataLog.OnlyVoter(only.DirectoryId)
                    : DynamicVoters();
            foreach (Target target in targets)
            {
                (IFileSystem files, string directory) = target.Node;
                NewMetadataLog.Write(files, NewMetadataLog.FolderIn(directory), records, offset, voters, nowMs);
                (settings with { Node = target.Id }).Write(files, directory);
            }
        });

    /// <summary>Makes the directories those of a cluster.</summary>
    public Task FormatAsync(string clusterId) =>
        scheduler.RunBlocking(() =>
        {
            foreach (Target target in targets)
            {
                (IFileSystem files, string directory) = target.Node;
                new MetaProperties(clusterId, (BrokerId)target.Id, target.DirectoryId).Write(files, directory);
                target.Mark.End();
                if (Path.GetDirectoryName(directory) is { Length: > 0 } parent)
                    files.FlushDirectory(parent);
            }
        });

    private Target TargetOf(int node) => Array.Find(targets, each => each.Id == node)!;

    private VoterSet? DynamicVoters()
    {
        VoterNode[] voters =
        [
            .. from target in targets
            let listener = target.Node.Voter
            where listener is not null
            select new InitialController((BrokerId)target.Id, listener.AdvertisedHost, listener.AdvertisedPort, target.DirectoryId).ToVoter(
                listener.Name
            ),
        ];
        return voters.Length > 0 ? new VoterSet(voters) : null;
    }

    // Returns the logs whose first parts the earlier restore has written to all their nodes, and removes the others.
    private List<(PlacedLog Log, int Parts)> KeepCommon(IReadOnlyList<PlacedLog> logs)
    {
        Dictionary<int, HashSet<string>> earlier = targets.ToDictionary(static each => each.Id, static each => each.Mark.Begin());
        List<(PlacedLog Log, int Parts)> common =
        [
            .. from log in logs
            let parts = log.Fingerprints().TakeWhile(each => log.Replicas.All(node => earlier[node].Contains(each))).Count()
            where parts > 0
            select (log, parts),
        ];
        foreach (Target target in targets)
            target.Mark.KeepOnly(
                common.Where(each => each.Log.Replicas.Contains(target.Id)).Select(static each => each.Log.Name.ToString()).ToHashSet()
            );
        return common;
    }

    // Cuts all replicas to the end of the last part that each has completely. After a power cut they differ, and may have holes.
    private void Resume(PlacedLog log, int commonParts)
    {
        PartitionLog[] found = [.. log.Replicas.Select(node => TargetOf(node).Store!.Find(log.Name)).OfType<PartitionLog>()];
        bool isSound =
            found.Length == log.Replicas.Length && found.All(each => each.TopicId == log.Topic.Topic.Id && each.Damage.Count == 0);
        long end = isSound ? found.Min(static each => each.LogEndOffset.Value) : 0;
        LogPart[] kept = [.. log.Source.Parts.Take(commonParts).TakeWhile(part => part.EndOffset <= end)];
        long bytes = kept.Sum(static part => (long)part.SizeBytes);
        bool HasAll(PartitionLog replica) =>
            replica.TruncateTo((Offset)kept[^1].EndOffset) == ErrorCode.None
            && replica.LogStartOffset <= log.Source.Log.StartOffset
            && (log.IsTrimmed ? replica.SizeInBytes > bytes - kept[0].SizeBytes : replica.SizeInBytes == bytes);
        if (kept.Length > 0 && found.All(HasAll))
        {
            resumed[log.Name] = kept[^1].EndOffset;
            ResumedBytes += bytes;
            return;
        }

        foreach (Target target in log.Replicas.Select(TargetOf))
        {
            target.Store!.Delete(log.Name);
            target.Node.Files.FlushDirectory(target.Node.Directory);
        }
    }

    private sealed record Target(NewNode Node, int Id, Uuid DirectoryId)
    {
        public UnfinishedRestore Mark { get; } = new(Node.Files, Node.Directory);

        public LogStore? Store { get; set; }
    }
}
