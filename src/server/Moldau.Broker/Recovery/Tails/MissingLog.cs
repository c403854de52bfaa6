using Moldau.Broker.Configuration;
using Moldau.Broker.Partitions;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Replication.Opening;
using Moldau.Replication.Tails;
using Moldau.Runtime;
using Moldau.Storage;

namespace Moldau.Broker.Recovery.Tails;

/// <summary>
/// Represents a replica that could be elected, and of whose log the broker has no trace. Either it has ended before it created the log, or
/// its directory is a copy from before that. The log is needed for the comparison if another replica has records.
/// </summary>
internal sealed class MissingLog(TailServices node, LogStore store, TopicPartition name, Uuid topicId, PartitionRegistration registration)
    : ComparedReplica(name, topicId, registration, node.WitnessesOf(registration))
{
    private readonly ReplicaSurvey survey = new(store, backup: null, node.Options.NodeId);
    private long committedEnd;
    private bool isNeeded;

    /// <summary>Gets a range that is beyond an empty log.</summary>
    public ReplicaRange Question => new(Name, TopicId, From: 1, LeaderEpoch.None, MaxBytes: 1);

    /// <inheritdoc/>
    public override LogDirectory Directory =>
        store.Directories.FirstOrDefault(each => each.Id == survey.Assigned(Registration)) ?? store.Directories[0];

    /// <inheritdoc/>
    public override bool LacksCommitted => Lack is not null && committedEnd > 0;

    private LogConfig Config => new TopicSettings(node.DynamicConfig).Of(node.Metadata.Image, Name.Topic).Log;

    /// <summary>Returns the missing logs of a broker.</summary>
    public static IEnumerable<MissingLog> FindAll(TailServices node, LogStore store) =>
        from topic in node.Metadata.Image.Topics.All
        from each in topic.Partitions
        let name = new TopicPartition(topic.Name, each.Key)
        where each.Value.Replicas.Contains(node.Options.NodeId) && each.Value.IsCandidate(node.Options.NodeId)
        where !store.HasClosedLog(name) && (store.Find(name) is not { } other || GivesWay(other, topic.Id))
        let missing = new MissingLog(node, store, name, topic.Id, BeforeHold(store, topic.Id, each.Key, each.Value))
        where missing.Open.Count > 0 && missing.BeginsWithoutTrace()
        select missing;

    /// <summary>Records the answer of a broker. Returns false if it has to be asked again.</summary>
    public bool TryNote(int broker, in ReplicaRecords answer)
    {
        TailVerdict verdict = TailDecision.DecideWithoutLog(Epoch, AnswerOf(broker, answer));
        (isNeeded, committedEnd) = (verdict.Action == TailAction.Append, verdict.CommittedEnd);
        if (verdict.Action is TailAction.Append or TailAction.Finish)
            CloseAll();
        else if (verdict.Action == TailAction.Skip)
            Close(broker);
        return !Open.Contains(broker);
    }

    /// <summary>Creates the log if another replica has records. It is then as in a copy from just after its creation.</summary>
    public async Task<LogTail?> CreateIfNeededAsync()
    {
        if (!isNeeded)
            return null;
        try
        {
            return await node.Scheduler.ComputeOn(Directory.Path, () =>
            {
                store.PutAside(Name);
                PartitionLog log = store.Create(Name, TopicId, Config, survey.Assigned(Registration));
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

    // Records without a topic id may be those of the replica, and so may the offsets that the checkpoints have added to another topic's log.
    private static bool GivesWay(PartitionLog log, Uuid topicId) =>
        log.TopicId != topicId && (log.LogEndOffset == Offset.Zero || (log.TopicId != Uuid.Zero && log.Damage.Count == 0));

    private bool BeginsWithoutTrace() =>
        ReplicaOpening.BeginsWithoutTrace(survey.FactsOf(new(Name.Topic, TopicId, Name.Partition, null, Registration), log: null, Config));
}
