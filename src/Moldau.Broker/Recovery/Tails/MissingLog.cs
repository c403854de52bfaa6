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
internal sealed class MissingLog(TopicPartition name, Uuid topicId, PartitionRegistration registration, int[] brokers)
    : ComparedReplica(name, topicId, registration, brokers)
{
    private readonly int[] witnesses = brokers;
    private long committedEnd;
    private bool isNeeded;

    /// <summary>Gets a range that is beyond an empty log.</summary>
    public ReplicaRange Question => new(Name, TopicId, From: 1, LeaderEpoch.None, MaxBytes: 1);

    /// <summary>Returns the missing logs of a broker.</summary>
    public static IEnumerable<MissingLog> FindAll(TailServices node, LogStore store) =>
        from topic in node.Metadata.Image.Topics.All
        from each in topic.Partitions
        let name = new TopicPartition(topic.Name, each.Key)
        let others = store.Find(name)?.TopicId == topic.Id ? [] : node.WitnessesOf(each.Value)
        where others.Length > 0
        let missing = new MissingLog(name, topic.Id, each.Value, others)
        where missing.WouldBeginEmpty(store, each.Value.DirectoryOf(node.Options.NodeId))
        select missing;

    /// <summary>Judges the answer of a broker. Returns false if it has to be asked again.</summary>
    public bool TryJudge(int broker, in ReplicaRecords answer)
    {
        committedEnd = Math.Max(answer.HighWatermark, answer.LogStart);
        bool hasRecords = answer.Error is ErrorCode.None or ErrorCode.CorruptMessage or ErrorCode.OffsetMovedToTieredStorage;
        // After a crash, only the running leader knows what is committed.
        isNeeded = committedEnd > 0 || (hasRecords && !(answer.LeadsIn >= Epoch));
        if (isNeeded || answer.LeadsIn >= Epoch)
            CloseAll();
        else if (answer.Error == ErrorCode.OffsetOutOfRange || HasNoLog(answer.Error))
            Close(broker);
        return !Open.Contains(broker);
    }

    /// <summary>Creates the log if another replica has records. It is then as in a copy from just after its creation.</summary>
    /// <exception cref="NodeStartException">That fails, and the broker would lead with an empty log.</exception>
    public async Task<LogTail?> CreateIfNeededAsync(TailServices node, LogStore store)
    {
        if (!isNeeded)
            return null;
        LogDirectory? assigned = store.Directories.FirstOrDefault(each => each.Id == Registration.DirectoryOf(node.Options.NodeId));
        LogConfig config = new TopicSettings(node.DynamicConfig).Of(node.Metadata.Image, Name.Topic).Log;
        try
        {
            return await node.Scheduler.ComputeOn(assigned?.Path ?? "", () =>
            {
                store.PutAside(Name);
                PartitionLog log = store.Create(Name, TopicId, config, assigned?.Id);
                // The backup may have more than the replicas.
                if (node.Options.Values.Get(BackupConfigKeys.Enable))
                    store.Returned.Mark(TopicId, log);
                return new LogTail(log, Registration, witnesses, committedEnd);
            });
        }
        catch (IOException failure)
        {
            Lack = $"its log is missing, and cannot be created: {failure.Message}";
            if (committedEnd > 0 && Registration.IsOnlyCandidate(node.Options.NodeId))
                throw new NodeStartException($"only this broker could lead {Name}, which has records on another one, but {Lack}");
            return null;
        }
    }

    // The opening of a replica has other verdicts for a lost disk, an unclean election, a refill, unidentified records and a vanished folder.
    private bool WouldBeginEmpty(LogStore store, Uuid? directory) =>
        (store.Directories.Any(each => each.Id == directory && !each.IsOffline) || (IsAnywhere(directory) && !store.MayHaveClosedLog(Name)))
        && !store.HasClosedLog(Name)
        && Registration.RecoveryState != LeaderRecoveryState.Recovering
        && store.Refills.Find(TopicId, Name.Partition) is null
        && (
            store.Find(Name) is not { } other
            || other.LogEndOffset == Offset.Zero
            || (other.TopicId != Uuid.Zero && other.Damage.Count == 0)
        )
        && !store.Vanished.IsOf(Name, TopicId)
        && store.Vanished.Find(Name, TopicId, LogConfig.Default, directory)?.IsCertain != true;

    private static bool IsAnywhere(Uuid? directory) => directory == Uuid.UnassignedDirectory || directory == Uuid.MigratingDirectory;
}
