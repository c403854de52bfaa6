using Moldau.Broker.Configuration;
using Moldau.Broker.Partitions;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Transport;
using Moldau.Storage;

namespace Moldau.Broker.Recovery.Tails;

/// <summary>
/// Represents a replica that could be elected, and of whose log the broker has no trace. Either it has ended before it created the log, or
/// its directory is a copy from before that. The log is needed for the comparison if another replica has records.
/// </summary>
internal sealed class MissingLog(TailServices node, LogStore store, TopicPartition name, Uuid topicId, PartitionRegistration registration)
    : ComparedReplica(name, topicId, registration, node.WitnessesOf(registration))
{
    private long committedEnd;
    private bool isNeeded;

    /// <summary>Gets a range that is beyond an empty log.</summary>
    public ReplicaRange Question => new(Name, TopicId, From: 1, LeaderEpoch.None, MaxBytes: 1);

    /// <inheritdoc/>
    public override LogDirectory Directory => Assigned ?? store.Directories[0];

    /// <inheritdoc/>
    public override bool LacksCommitted => Lack is not null && committedEnd > 0;

    private Uuid? DirectoryId => Registration.DirectoryOf(node.Options.NodeId);

    private LogDirectory? Assigned => store.Directories.FirstOrDefault(each => each.Id == DirectoryId && !each.IsOffline);

    /// <summary>Returns the missing logs of a broker.</summary>
    public static IEnumerable<MissingLog> FindAll(TailServices node, LogStore store) =>
        from topic in node.Metadata.Image.Topics.All
        from each in topic.Partitions
        let name = new TopicPartition(topic.Name, each.Key)
        where each.Value.IsCandidate(node.Options.NodeId) && store.Find(name)?.TopicId != topic.Id
        let missing = new MissingLog(node, store, name, topic.Id, each.Value)
        where missing.Open.Count > 0 && missing.WouldBeginEmpty()
        select missing;

    /// <summary>Judges the answer of a broker. Returns false if it has to be asked again.</summary>
    public bool TryJudge(int broker, in ReplicaRecords answer)
    {
        committedEnd = Math.Max(answer.HighWatermark, answer.LogStart);
        bool hasRecords = answer.Error is ErrorCode.None or ErrorCode.CorruptMessage or ErrorCode.OffsetMovedToTieredStorage;
        // A high watermark may be from before a crash, except that of the first leader while it runs.
        isNeeded = committedEnd > 0 || (hasRecords && !(answer.LeadsIn == Epoch && Registration.LeaderEpoch == 0));
        if (isNeeded || answer.LeadsIn >= Epoch)
            CloseAll();
        else if (answer.Error == ErrorCode.OffsetOutOfRange || HasNoLog(answer.Error))
            Close(broker);
        return !Open.Contains(broker);
    }

    /// <summary>Creates the log if another replica has records. It is then as in a copy from just after its creation.</summary>
    public async Task<LogTail?> CreateIfNeededAsync()
    {
        if (!isNeeded)
            return null;
        LogConfig config = new TopicSettings(node.DynamicConfig).Of(node.Metadata.Image, Name.Topic).Log;
        try
        {
            return await node.Scheduler.ComputeOn(Directory.Path, () =>
            {
                store.PutAside(Name);
                PartitionLog log = store.Create(Name, TopicId, config, Assigned?.Id);
                // The backup may have more than the replicas.
                if (committedEnd > 0 && node.Options.Values.Get(BackupConfigKeys.Enable))
                    store.Returned.Mark(TopicId, log);
                return new LogTail(log, Registration, Witnesses, committedEnd);
            });
        }
        catch (IOException failure)
        {
            Lack = $"its log is missing, and cannot be created: {failure.Message}";
            return null;
        }
    }

    // The opening of a replica has other verdicts for a lost disk, an unclean election, a refill, unidentified records and a vanished folder.
    private bool WouldBeginEmpty() =>
        (Assigned is not null || (IsAnywhere(DirectoryId) && !store.MayHaveClosedLog(Name)))
        && !store.HasClosedLog(Name)
        && Registration.RecoveryState != LeaderRecoveryState.Recovering
        && store.Refills.Find(TopicId, Name.Partition) is null
        && (
            store.Find(Name) is not { } other
            || other.LogEndOffset == Offset.Zero
            || (other.TopicId != Uuid.Zero && other.Damage.Count == 0)
        )
        && !store.Vanished.IsOf(Name, TopicId)
        && store.Vanished.Find(Name, TopicId, LogConfig.Default, DirectoryId)?.IsCertain != true;

    private static bool IsAnywhere(Uuid? directory) => directory == Uuid.UnassignedDirectory || directory == Uuid.MigratingDirectory;
}
