using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Client.Groups;
using Moldau.Client.Telemetry;
using Moldau.Client.Telemetry.Pushing;
using Moldau.Client.Waiting;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Client.Consuming;

/// <summary>Commits the offsets of a consumer: for its caller, before a revocation, and automatically.</summary>
internal sealed class OffsetCommitter : IDisposable
{
    private readonly Cluster cluster;
    private readonly ConsumerOptions options;
    private readonly ConsumerAssignment assigned;
    private readonly IGroupMembership membership;
    private readonly GroupStart start;
    private readonly SlowConsumerDetector slowConsumer;
    private readonly Signal work;
    private readonly ConsumerMeter meter;
    private readonly ConsumerOperations operations;
    private CancellationTokenSource stop = new();
    private readonly ITimer? timer;
    private volatile bool isDue;
    private Task committing = Task.CompletedTask;

    // The caller's commits in progress: it need not wait for them.
    private Task requested = Task.CompletedTask;

    public OffsetCommitter(
        Cluster cluster,
        ConsumerOptions options,
        ConsumerAssignment assigned,
        IGroupMembership membership,
        GroupStart start,
        SlowConsumerDetector slowConsumer,
        Signal work,
        ConsumerMeter meter
    )
    {
        this.cluster = cluster;
        this.options = options;
        this.assigned = assigned;
        this.membership = membership;
        this.start = start;
        this.slowConsumer = slowConsumer;
        this.work = work;
        this.meter = meter;
        operations = new ConsumerOperations(cluster, options.GroupId);
        if (options.AutoCommit)
            timer = cluster.Scheduler.Time.CreateTimer(
                static self => ((OffsetCommitter)self!).Elapse(),
                this,
                options.AutoCommitInterval,
                Timeout.InfiniteTimeSpan
            );
    }

    /// <summary>Gets or sets whether the consumer is subscribed. Otherwise it commits without being a member of the group.</summary>
    public bool IsMember { get; set; }

    /// <summary>Gets whether an automatic commit is due.</summary>
    public bool IsDue => isDue && committing.IsCompleted;

    /// <summary>Returns whether a commit was refused because the group has changed. The next poll learns how.</summary>
    public static bool IsRebalance(ErrorCode code) =>
        code
            is ErrorCode.RebalanceInProgress
                or ErrorCode.IllegalGeneration
                or ErrorCode.StaleMemberEpoch
                or ErrorCode.UnknownMemberId
                or ErrorCode.FencedMemberEpoch;

    /// <summary>Commits offsets for the caller.</summary>
    /// <exception cref="KafkaException">The commit has failed, for example because the consumer has lost its partitions.</exception>
    public Task CommitAsync(IReadOnlyCollection<CommittedOffset> offsets, CancellationToken cancellation)
    {
        offsets = Complete(offsets);
        assigned.Finish(offsets);
        Task commit = CommitRequestedAsync(offsets, cancellation);
        requested = requested.IsCompleted ? commit : EndOfAsync(requested, commit);
        return commit;
    }

    /// <summary>
    /// Adds what the progress of each partition knows and the caller has left out: the leader epoch, without which the next reader cannot
    /// detect a truncation, and the metadata of <see cref="GroupStart"/>.
    /// </summary>
    public List<CommittedOffset> Complete(IEnumerable<CommittedOffset> offsets) =>
        [
            .. offsets.Select(each =>
                each with
                {
                    LeaderEpoch = each.LeaderEpoch >= 0 ? each.LeaderEpoch : assigned.Find(each.Partition)?.EpochAt(each.Offset) ?? -1,
                    Metadata = each.Metadata ?? start.MetadataOf(each.Partition.Topic),
                }
            ),
        ];

    private async Task CommitRequestedAsync(IReadOnlyCollection<CommittedOffset> offsets, CancellationToken cancellation)
    {
        Dictionary<string, Uuid> ids = assigned.TopicIds();
        // The commit in the background has older offsets, and must not come last.
        await WaitForPendingAsync(cancellation);
        await CommitAsync(offsets, SendWith(offsets, ids), mayRenew: true, cancellation);
        // Not before: after a failure the next commit has to contain where the group began.
        assigned.Settle(offsets);
    }

    /// <summary>Commits offsets with a transaction. They take effect when the transaction is committed.</summary>
    /// <param name="offsets">The offsets.</param>
    /// <param name="send">Sends the offsets for a generation of the member.</param>
    /// <param name="cancellation">Stops the attempts.</param>
    /// <exception cref="KafkaException">The group refuses the offsets, for example because the consumer has lost its partitions.</exception>
    public Task CommitInTransactionAsync(
        IReadOnlyCollection<CommittedOffset> offsets,
        Func<Generation, CancellationToken, Task> send,
        CancellationToken cancellation
    ) => CommitAsync(offsets, send, mayRenew: true, cancellation);

    /// <summary>Begins the commit for which partitions wait at the group's start, or else an automatic commit that is due.</summary>
    public void BeginCommitIfDue()
    {
        if (!committing.IsCompleted)
            return;
        if (start.IsActive && assigned.All.Any(static partition => partition.AwaitsStart))
            BeginStartCommit();
        else if (isDue)
            BeginCommit();
    }

    /// <summary>
    /// Begins to commit the finished records in the background, if <see cref="ConsumerOptions.AutoCommit"/> is set and no other commit is
    /// in progress.
    /// </summary>
    public void BeginCommit()
    {
        if (!options.AutoCommit || !committing.IsCompleted)
            return;
        isDue = false;
        List<CommittedOffset> offsets = Complete(assigned.Finished);
        Dictionary<string, Uuid> ids = assigned.TopicIds();
        assigned.Settle(offsets);
        CancellationToken stopped = stop.Token;
        committing = cluster.Scheduler.Start("auto commit", async () =>
        {
            try
            {
                await TryCommitAsync(offsets, ids, mayRenew: false, stopped);
            }
            finally
            {
                timer!.Change(options.AutoCommitInterval, Timeout.InfiniteTimeSpan);
            }
        });
    }

    /// <summary>
    /// Begins to commit the finished records of partitions that are being revoked, if <see cref="ConsumerOptions.AutoCommit"/> is set. The
    /// commit runs in the background, so that a coordinator that does not respond cannot delay the poll. A failure is logged, and the next
    /// owner of the partitions reads the records again. Commits of the caller that are still in progress end first: afterwards they would
    /// set back the offsets of the next owner.
    /// </summary>
    /// <returns>The commit, which wakes the consumer when it ends.</returns>
    public BackgroundTask CommitRevoked(List<TopicPartition> partitions)
    {
        var commit = new BackgroundTask(cluster.Scheduler, work);
        HashSet<TopicPartition> revoked = [.. partitions];
        List<CommittedOffset> offsets = Complete(assigned.Finished.Where(each => revoked.Contains(each.Partition)));
        if (!options.AutoCommit)
            offsets = [];
        if (offsets.Count == 0 && requested.IsCompleted)
            return commit;
        assigned.Settle(offsets);
        Dictionary<string, Uuid> ids = assigned.TopicIds();
        Task before = EndOfAsync(committing, requested);
        CancellationToken stopped = stop.Token;
        committing = commit.Start("commit of revoked partitions", async () =>
        {
            // The coordinator removes a member that has not joined again by then, and refuses its commits.
            using var over = new CancellationTokenSource(options.PollIntervalMax, cluster.Scheduler.Time);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(over.Token, stopped);
            try
            {
                // The commit in progress has older offsets, and must not come last. It may have been cancelled.
                await before
                    .OrCancelled(either.Token)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
                either.Token.ThrowIfCancellationRequested();
                await TryCommitAsync(offsets, ids, mayRenew: true, either.Token);
            }
            catch (OperationCanceledException)
            {
                if (over.IsCancellationRequested)
                    cluster.Logger.AutoCommitFailed(
                        options.GroupId!,
                        $"the coordinator has not responded within {options.PollIntervalMax} (max.poll.interval.ms)"
                    );
            }
        });
        return commit;
    }

    /// <summary>Cancels the commit in the background, after the partitions were lost.</summary>
    public void Abandon()
    {
        stop.Cancel();
        stop = new CancellationTokenSource();
    }

    /// <summary>
    /// Waits for the commits that the caller has not awaited, and commits all finished records if <see cref="ConsumerOptions.AutoCommit"/>
    /// is set, as the last step of the consumer. Does not throw.
    /// </summary>
    public async Task CommitLastAsync(CancellationToken cancellation)
    {
        await WaitForPendingAsync(cancellation);
        await requested
            .OrCancelled(cancellation)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        if (!options.AutoCommit)
            return;
        await TryCommitAsync(Complete(assigned.Finished), assigned.TopicIds(), mayRenew: true, cancellation)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
    }

    /// <summary>Waits for the commit in the background. A cancellation cancels the commit.</summary>
    public async Task WaitForPendingAsync(CancellationToken cancellation)
    {
        using (cancellation.UnsafeRegister(static stop => ((CancellationTokenSource)stop!).Cancel(), stop))
        {
            await committing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }

        if (stop.IsCancellationRequested)
            stop = new CancellationTokenSource();
    }

    public void Dispose()
    {
        timer?.Dispose();
        stop.Cancel();
    }

    // Completes when both commits have ended, successfully or not.
    private static async Task EndOfAsync(Task one, Task other)
    {
        const ConfigureAwaitOptions Ended = ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext;
        await one.ConfigureAwait(Ended);
        await other.ConfigureAwait(Ended);
    }

    private void BeginStartCommit()
    {
        List<CommittedOffset> offsets = Complete(assigned.Starts.Where(each => assigned[each.Partition].AwaitsStart));
        Dictionary<string, Uuid> ids = assigned.TopicIds();
        CancellationToken stopped = stop.Token;
        committing = cluster.Scheduler.Start("commit of the start", () => CommitStartAsync(offsets, ids, stopped));
        // A revocation waits for it, and the poll continues after it.
        requested = EndOfAsync(requested, committing);
        Task started = committing;
        _ = cluster.Scheduler.Start("end of the commit", () => WakeAfterAsync(started));
    }

    private async Task CommitStartAsync(List<CommittedOffset> offsets, Dictionary<string, Uuid> ids, CancellationToken stopped)
    {
        try
        {
            await CommitAsync(offsets, SendWith(offsets, ids), mayRenew: false, stopped);
        }
        catch (KafkaException e) when (e.IsRetriable || IsRebalance(e.Code))
        {
            await cluster.Scheduler.Delay(cluster.Options.RetryBackoff, stopped);
            return;
        }
        catch (KafkaException e)
        {
            // Waiting would not help, and would hide the error of the fetch, such as a missing permission.
            cluster.Logger.AutoCommitFailed(options.GroupId!, e.Message);
        }

        assigned.Settle(offsets);
    }

    private async Task WakeAfterAsync(Task commit)
    {
        await EndOfAsync(commit, Task.CompletedTask);
        work.Set();
    }

    private void Elapse()
    {
        isDue = true;
        work.Set();
    }

    private async Task TryCommitAsync(
        List<CommittedOffset> offsets,
        Dictionary<string, Uuid> ids,
        bool mayRenew,
        CancellationToken cancellation
    )
    {
        try
        {
            await CommitAsync(offsets, SendWith(offsets, ids), mayRenew, cancellation);
        }
        catch (KafkaException e)
        {
            cluster.Logger.AutoCommitFailed(options.GroupId!, e.Message);
        }
    }

    private Func<Generation, CancellationToken, Task> SendWith(
        IReadOnlyCollection<CommittedOffset> offsets,
        Dictionary<string, Uuid> ids
    ) => (generation, cancellation) => membership.Commits.CommitAsync(generation, offsets, ids, cancellation);

    private async Task CommitAsync(
        IReadOnlyCollection<CommittedOffset> offsets,
        Func<Generation, CancellationToken, Task> send,
        bool mayRenew,
        CancellationToken cancellation
    )
    {
        if (offsets.Count == 0)
            return;
        long began = operations.Begin();
        IEnumerable<TopicPartition> partitions = offsets.Select(static each => each.Partition);
        PartitionProgress[] waiting = [.. partitions.Select(each => assigned.Find(each)?.Progress).OfType<PartitionProgress>()];
        foreach (PartitionProgress progress in waiting)
            progress.AwaitCommit(cluster.Scheduler.Time.GetTimestamp());
        try
        {
            await SendAsync(offsets, send, mayRenew, cancellation);
        }
        catch (KafkaException e)
        {
            foreach (PartitionProgress progress in waiting)
                progress.FailCommit(e.Message);
            operations.Committed(began, partitions, e);
            throw;
        }

        foreach (PartitionProgress progress in waiting)
            progress.EndCommit();
        operations.Committed(began, partitions, null);
    }

    private async Task SendAsync(
        IReadOnlyCollection<CommittedOffset> offsets,
        Func<Generation, CancellationToken, Task> send,
        bool mayRenew,
        CancellationToken cancellation
    )
    {
        while (true)
        {
            Generation generation = IsMember ? membership.CommitGeneration() : Generation.None;
            try
            {
                long began = cluster.Scheduler.Time.GetTimestamp();
                await send(generation, cancellation);
                meter.Commits.Add(cluster.Scheduler.Time.GetElapsedTime(began));
                slowConsumer.OffsetsCommitted(offsets);
                start.NoteCommit();
                return;
            }
            catch (KafkaException e) when (IsMember && (IsRebalance(e.Code) || e.Code == ErrorCode.FencedInstanceId))
            {
                if (!await membership.RenewAsync(generation, e, mayRenew, cancellation))
                    throw;
            }
        }
    }
}
