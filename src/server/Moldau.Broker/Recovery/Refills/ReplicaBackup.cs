using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Moldau.Broker.Backups;
using Moldau.Broker.Partitions;
using Moldau.Broker.Replication;
using Moldau.Broker.Tiering;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Replication.Opening;
using Moldau.Runtime;
using Moldau.Storage;
using Moldau.Tiering.Backups;

namespace Moldau.Broker.Recovery.Refills;

/// <summary>
/// Tells the replicas on this node what the backup has. The state that the node has read last may lack the last round of a previous leader,
/// so each answer comes from a reading that began after its question. One reading answers all that wait.
/// </summary>
internal sealed class ReplicaBackup(BackupServices services, NodeBackup backup, TopicRefill refill)
    : BackgroundLoop(services.Scheduler, "comparison with the backup"),
        IReplicaBackup
{
    private static readonly TimeSpan Retry = TimeSpan.FromSeconds(5);

    // An answer holds for one state of its partition, and goes with it.
    private readonly ConditionalWeakTable<PartitionRegistration, Question> questions = [];
    private readonly ConcurrentDictionary<(Uuid TopicId, int Partition), Question> unanswered = new();

    /// <inheritdoc/>
    public BackupCopy Compare(PartitionChange partition, long end, PartitionLog? returned)
    {
        if (!SavedTopic.HasSavedRecords(partition.Topic))
            return BackupCopy.NotKept;
        if (!questions.TryGetValue(partition.After!, out Question? asked) || asked.Answer is not var (saved, isOrdered))
            return BackupCopy.Unread;
        if (returned is not null)
            return saved is null || services.Inheritance.Find(saved) is not null ? BackupCopy.Behind
                : MayAppend(returned, saved) ? BackupCopy.HasLostEnd
                : HasGoneOnWithout(returned, saved) ? BackupCopy.Ahead
                : BackupCopy.Behind;
        return saved switch
        {
            null => isOrdered ? BackupCopy.RestorePending : BackupCopy.Behind,
            { Status: SavedLogStatus.Final } when end == 0 => BackupCopy.RestorePending,
            _ => saved.EndOffset > end ? BackupCopy.Ahead
            : saved.EndOffset == end ? BackupCopy.Level
            : BackupCopy.Behind,
        };
    }

    /// <inheritdoc/>
    public void Read(PartitionChange partition)
    {
        var question = new Question();
        if (!questions.TryAdd(partition.After!, question))
            return;
        unanswered[(partition.TopicId, partition.Partition)] = question;
        Wake();
    }

    /// <inheritdoc/>
    public RefillStage StageOf(PartitionLog log) => refill.StageOf(log);

    /// <inheritdoc/>
    public void Fill(PartitionLog log, PartitionChange partition, Func<bool> isWanted)
    {
        // If the backup has changed since the answer, the refill ends, and the next verdict needs a new one.
        questions.Remove(partition.After!);
        refill.Begin(log, partition, isWanted);
    }

    /// <inheritdoc/>
    public void Deleting(HostedPartition partition) => backup.Deleting(partition);

    /// <inheritdoc/>
    protected override async Task<NextTurn> TurnAsync(CancellationToken stopped)
    {
        KeyValuePair<(Uuid TopicId, int Partition), Question>[] open = unanswered.ToArray();
        async Task ReadAsync()
        {
            // Before the state: an order is deleted when the state describes its partitions.
            HashSet<string> orders = [.. await services.Reader.ListAsync(OwnObjects.BackupCopies, stopped)];
            BackupState state = await services.RefreshAsync(backup.State, stopped);
            await services.Claim.ConfirmAsync(stopped);
            if (services.IsForeign(state))
                throw new BackupException($"its newest state is still that of the cluster {state.Metadata!.ClusterId}");
            foreach (KeyValuePair<(Uuid TopicId, int Partition), Question> each in open)
            {
                (Uuid topicId, int partition) = each.Key;
                each.Value.Answer = new Answer(state.Find(topicId, partition)?.Log, orders.Contains(BackupKeys.Copy(topicId)));
                unanswered.TryRemove(each);
            }
        }

        return open.Length == 0 || await services.TryAsync("Reading the backup for replicas that wait for it", ReadAsync, stopped)
            ? NextTurn.WhenWoken
            : NextTurn.After(Retry);
    }

    // A tiered log takes only the tail, because the segments may not fit on the disk. A supplement has to see all records of the log.
    private bool MayAppend(PartitionLog log, SavedLog saved) =>
        saved.Version.LeaderEpoch == log.LatestEpoch.Value
        && (log.Config.IsTiered ? saved.Tail.FirstOrDefault()?.StartOffset : saved.StartOffset) <= log.LogEndOffset.Value
        && SavePlan.GoesOnFrom(saved, TierView.LeaderLogOf(log))
        && refill.SupplementOf?.Invoke(log.Partition.Topic) is null
        && !(log.Config.Compact && Truncations.MayMissDeletions(log, services.NowMs));

    private bool HasGoneOnWithout(PartitionLog log, SavedLog saved)
    {
        LeaderLog own = TierView.LeaderLogOf(log);
        if (!SavePlan.IsOutdated(saved, own))
            return false;
        services.Logger.ReturnedLogOutdated(saved.Partition);
        long start = Math.Max(saved.StartOffset, own.StartOffset),
            unsaved = Math.Max(start, SavePlan.CommonEnd(saved, own, start));
        if (unsaved < own.LogEndOffset)
            services.Logger.ReturnedRecordsUnsaved(saved.Partition, unsaved, own.LogEndOffset - 1, log.Directory.Path);
        return true;
    }

    private sealed record Answer(SavedLog? Saved, bool IsOrdered);

    private sealed class Question
    {
        public Answer? Answer
        {
            get => Volatile.Read(ref field);
            set => Volatile.Write(ref field, value);
        }
    }
}
