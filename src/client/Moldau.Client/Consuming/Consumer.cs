using System.Runtime.CompilerServices;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Client.Groups;
using Moldau.Client.Telemetry;
using Moldau.Client.Telemetry.Pushing;
using Moldau.Client.Waiting;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Client.Consuming;

/// <summary>
/// Reads records of partitions that the caller assigns (<see cref="Assign"/>) or that a group assigns (<see cref="Subscribe"/>). Takes one
/// call at a time: a call during another one throws an <see cref="InvalidOperationException"/>, except from the rebalance listener.
/// Heartbeats to the group are sent in the background.
/// </summary>
/// <remarks>
/// Automatic commits and <see cref="CommitAsync(CancellationToken)"/> cover the records that the caller has finished, and the positions of
/// partitions without records, so that the group continues there. With <see cref="ReadAsync"/> a record is finished when the caller
/// requests the next one. If the loop ends earlier, by an exception or otherwise, its last record is not finished. The records of
/// <see cref="PollAsync"/> are finished when the caller polls again or commits, and not when it closes the consumer. The consumer cannot see
/// work that continues after the next record or poll was requested, as with <c>Chunk</c> or <c>Parallel.ForEachAsync</c> over
/// <see cref="ReadAsync"/>: apply those to the list of a poll.
/// </remarks>
/// <example>
/// <code>
/// await using var consumer = new Consumer(client, new ConsumerOptions { GroupId = "readers" });
/// consumer.Subscribe(["lines"]);
/// await foreach (ConsumedRecord record in consumer.ReadAsync(cancellation)) Handle(record.Value.Span);
/// </code>
/// </example>
public sealed class Consumer : IConsumer, IAsyncDisposable
{
    private readonly Cluster cluster;
    private readonly ConsumerOptions options;
    private readonly ConsumerAssignment assigned = new();
    private readonly Signal work;
    private readonly ConsumerMetadata metadata;
    private readonly GroupSubscription? group;
    private readonly ConsumerSubscription subscription;
    private readonly RecordPoll poll;
    private readonly ConsumerTelemetry telemetry;
    private readonly ConsumerOperations operations;
    private readonly ConsumerLag lag;
    private readonly CallGuard calls = new();
    private readonly int owner;
    private readonly RecordLoop loop;
    private readonly ConsumerTransactions transactions;
    private List<ConsumedRecord>? spare;
    private bool closed;

    /// <summary>Initializes a consumer that shares the connections and metadata of a client.</summary>
    /// <exception cref="ArgumentOutOfRangeException">An option is out of range.</exception>
    public Consumer(KafkaClient client, ConsumerOptions? options = null)
    {
        cluster = client.Cluster;
        this.options = options ?? new ConsumerOptions();
        ArgumentOutOfRangeException.ThrowIfLessThan(this.options.PollRecordsMax, 1, nameof(options.PollRecordsMax));
        owner = cluster.NextOwner();
        work = new Signal(cluster.Scheduler.Time);
        metadata = new ConsumerMetadata(cluster, work, owner);
        var meter = new ConsumerMeter(this.options, cluster.Scheduler.Time);
        cluster.WarnOfIgnored(this.options.IgnoredProperties);
        telemetry = new ConsumerTelemetry(cluster, this.options.GroupId);
        operations = new ConsumerOperations(cluster, this.options.GroupId);
        if (this.options.GroupId is not null)
            group = new GroupSubscription(cluster, this.options, assigned, owner, work, calls, meter);
        subscription = new ConsumerSubscription(cluster, this.options, assigned, group, metadata, work);
        poll = new RecordPoll(
            cluster,
            this.options,
            assigned,
            subscription,
            group,
            metadata,
            new Fetcher(cluster, this.options, this.options.FetchOwner ?? owner, work, metadata, meter),
            telemetry,
            meter,
            work
        );
        lag = new ConsumerLag(cluster, this.options, assigned);
        loop = new RecordLoop(assigned);
        transactions = new ConsumerTransactions(cluster, this.options, assigned, subscription, group, loop, calls, work);
        cluster.Metrics.Add(owner, meter);
    }

    /// <summary>Gets the partitions that the consumer reads.</summary>
    public IReadOnlyList<TopicPartition> Assignment
    {
        get
        {
            using CallGuard.Scope call = calls.Enter();
            return assigned.Names;
        }
    }

    /// <summary>
    /// Gets why the consumer makes no progress; null if it does, or has nothing to do. That is a subscribed topic that is missing, a
    /// session without an accepted heartbeat, or 30 s without a membership, without a successful fetch of a partition that is polled,
    /// without a success of a commit, or behind one open transaction with read_committed. Thread-safe, for health checks.
    /// </summary>
    public string? Stall =>
        PartitionProgress.StallOf(
            cluster,
            group?.Subscription ?? Subscription.None,
            group?.Lease,
            assigned.Copy().Select(static partition => partition.Progress),
            options.FetchWaitMax
        );

    /// <summary>Gets the lease of the consumer's partitions; null without a group.</summary>
    internal Lease? Lease => group?.Lease;

    /// <summary>Gets what the group knows of its start; null without a group.</summary>
    internal GroupStart? Start => group?.Start;

    /// <summary>Gets what a transaction needs to commit the offsets of the consumer.</summary>
    /// <exception cref="ObjectDisposedException">The consumer is closed.</exception>
    internal ConsumerTransactions Transactions => closed ? throw new ObjectDisposedException(GetType().FullName) : transactions;

    /// <summary>Replaces the assigned partitions. Partitions that were assigned before keep their position.</summary>
    /// <exception cref="InvalidOperationException">The consumer is subscribed to topics.</exception>
    public void Assign(IEnumerable<TopicPartition> partitions)
    {
        using CallGuard.Scope call = calls.Enter();
        if (subscription.IsActive)
            throw new InvalidOperationException("the consumer is subscribed to topics: call UnsubscribeAsync before Assign");
        HashSet<TopicPartition> wanted = [.. partitions];
        // Later commits do not include partitions that are removed here.
        if (assigned.Names.Exists(partition => !wanted.Contains(partition)))
            group?.Commits.BeginCommit();
        foreach (TopicPartition partition in assigned.Names)
        {
            if (!wanted.Contains(partition))
                assigned.Remove(partition);
        }

        foreach (TopicPartition partition in wanted)
        {
            cluster.AddInterest(partition.Topic, options.AllowTopicCreation, owner);
            assigned.Add(partition);
        }

        metadata.KeepTopics(wanted.Select(static partition => partition.Topic));
    }

    /// <summary>Subscribes to topics as a member of the group, which assigns their partitions to its members.</summary>
    /// <param name="topics">The names of the topics.</param>
    /// <param name="listener">The listener that is called when partitions are assigned, revoked or lost.</param>
    /// <exception cref="InvalidOperationException"><see cref="ConsumerOptions.GroupId"/> is not set, the heartbeat interval is too long, or
    /// partitions were assigned with <see cref="Assign"/>.</exception>
    /// <exception cref="ArgumentException"><paramref name="topics"/> is empty.</exception>
    public void Subscribe(IEnumerable<string> topics, IRebalanceListener? listener = null)
    {
        using CallGuard.Scope call = calls.Enter();
        HashSet<string> wanted = [.. topics];
        if (wanted.Count == 0)
            throw new ArgumentException("at least one topic is required; call UnsubscribeAsync to end the subscription", nameof(topics));
        subscription.Begin(new Subscription(wanted), listener);
    }

    /// <summary>
    /// Subscribes to all topics whose whole name matches a regular expression, also to those that are created later.
    /// </summary>
    /// <param name="pattern">
    /// The expression. With <see cref="GroupProtocol.Consumer"/> the brokers evaluate it, in the syntax of RE2. Otherwise the consumer
    /// does, in the syntax of .NET without lookarounds and backreferences, and leaves out internal topics.
    /// </param>
    /// <param name="listener">The listener that is called when partitions are assigned, revoked or lost.</param>
    /// <exception cref="InvalidOperationException"><see cref="ConsumerOptions.GroupId"/> is not set, or partitions were assigned with
    /// <see cref="Assign"/>.</exception>
    /// <exception cref="ArgumentException">The expression is invalid.</exception>
    public void SubscribePattern(string pattern, IRebalanceListener? listener = null)
    {
        ArgumentException.ThrowIfNullOrEmpty(pattern);
        using CallGuard.Scope call = calls.Enter();
        subscription.BeginPattern(pattern, listener);
    }

    /// <summary>
    /// Leaves the group or removes the assigned partitions, after an automatic commit. Takes at most
    /// <see cref="ConsumerOptions.CloseTimeout"/>; a cancellation skips the remaining steps.
    /// </summary>
    public async Task UnsubscribeAsync(CancellationToken cancellation = default)
    {
        using CallGuard.Scope call = calls.Enter();
        using var over = new CancellationTokenSource(options.CloseTimeout, cluster.Scheduler.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(over.Token, cancellation);
        try
        {
            await StopReadingAsync("the consumer has unsubscribed", either.Token);
        }
        finally
        {
            subscription.End();
            assigned.Clear();
            metadata.KeepTopics([]);
        }
    }

    /// <summary>
    /// Begins a rebalance of the group at the next poll, or after the one in progress. For an <see cref="IStatefulAssignor"/> whose data
    /// has changed.
    /// </summary>
    /// <param name="reason">The reason, for the log of the coordinator.</param>
    /// <exception cref="InvalidOperationException">The consumer is not subscribed, or has <see cref="GroupProtocol.Consumer"/>.</exception>
    public void RequestRebalance(string reason)
    {
        ArgumentException.ThrowIfNullOrEmpty(reason);
        using CallGuard.Scope call = calls.Enter();
        if (!subscription.IsActive)
            throw new InvalidOperationException("only a member of a group can request a rebalance: call Subscribe first");
        group!.RequestRebalance(reason);
    }

    /// <summary>Sets the position of a partition to an offset.</summary>
    /// <exception cref="InvalidOperationException">The partition is not assigned.</exception>
    public void Seek(TopicPartition partition, long offset)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(offset);
        using CallGuard.Scope call = calls.Enter();
        assigned[partition].SeekTo(offset);
        loop.Forget(partition);
    }

    /// <summary>Sets the position of a partition to the start or end of the log, or to a time. The next poll looks up the offset.</summary>
    /// <exception cref="InvalidOperationException">The partition is not assigned.</exception>
    public void Seek(TopicPartition partition, OffsetSpec spec)
    {
        using CallGuard.Scope call = calls.Enter();
        assigned[partition].Reset(spec);
        loop.Forget(partition);
    }

    /// <summary>Stops returning records of a partition until <see cref="Resume"/>.</summary>
    /// <exception cref="InvalidOperationException">The partition is not assigned.</exception>
    public void Pause(TopicPartition partition)
    {
        using CallGuard.Scope call = calls.Enter();
        assigned[partition].IsPaused = true;
    }

    /// <summary>Returns records of a partition again after <see cref="Pause"/>.</summary>
    /// <exception cref="InvalidOperationException">The partition is not assigned.</exception>
    public void Resume(TopicPartition partition)
    {
        using CallGuard.Scope call = calls.Enter();
        assigned[partition].IsPaused = false;
        work.Set();
    }

    /// <summary>Returns the offset of the next record that the consumer will return; null until a poll has looked it up.</summary>
    /// <exception cref="InvalidOperationException">The partition is not assigned.</exception>
    public long? Position(TopicPartition partition)
    {
        using CallGuard.Scope call = calls.Enter();
        AssignedPartition known = assigned[partition];
        if (loop.Records?.NextOffset(known) is { } next)
            return next;
        return known.Position >= 0 ? known.Position : null;
    }

    /// <summary>
    /// Returns the end of the partition as of the last fetch; null before the first fetch. The end is the last stable offset with
    /// read_committed, and otherwise the high watermark.
    /// </summary>
    /// <exception cref="InvalidOperationException">The partition is not assigned.</exception>
    public long? EndOffset(TopicPartition partition)
    {
        using CallGuard.Scope call = calls.Enter();
        AssignedPartition known = assigned[partition];
        long end = options.IsolationLevel == IsolationLevel.ReadCommitted ? known.LastStableOffset : known.HighWatermark;
        return end >= 0 ? end : null;
    }

    /// <summary>
    /// Returns the first gap that polls have passed in a partition since the last call; null if they have passed none. A gap of retention or
    /// truncation takes precedence over one of compaction.
    /// </summary>
    /// <exception cref="InvalidOperationException">The partition is not assigned.</exception>
    internal LogGap? TakeGap(TopicPartition partition)
    {
        using CallGuard.Scope call = calls.Enter();
        AssignedPartition known = assigned[partition];
        (LogGap? gap, known.Gap) = (known.Gap, null);
        return gap;
    }

    /// <summary>
    /// Returns the next records, up to <see cref="ConsumerOptions.PollRecordsMax"/>, or an empty list after the timeout. The records
    /// count as finished at the next poll or <see cref="CommitAsync(CancellationToken)"/>.
    /// </summary>
    /// <exception cref="KafkaException">A partition cannot be read, or the group refuses the consumer. No records are lost: the next poll
    /// continues at the same position.</exception>
    public async Task<IReadOnlyList<ConsumedRecord>> PollAsync(TimeSpan timeout, CancellationToken cancellation = default)
    {
        using CallGuard.Scope call = calls.Enter();
        // An array of the exact size: a list that grows could end in the large object heap, and keep its records until a full collection.
        List<ConsumedRecord> next = Interlocked.Exchange(ref spare, null) ?? [];
        long began = operations.Begin();
        try
        {
            await NextAsync(next, timeout, cancellation);
        }
        catch (KafkaException e)
        {
            operations.PollFailed(began, e);
            throw;
        }

        ConsumedRecord[] records = [.. next];
        operations.Polled(began, records, static record => record.Traced);
        next.Clear();
        spare = next;
        return records;
    }

    /// <summary>
    /// Returns records until the token is cancelled. A record is finished, and can be committed, when the caller requests the next one. If
    /// the loop ends earlier, its last record is returned again, by this consumer or by the next owner of the partition, unless the caller
    /// has committed it. Without a group, reading continues after that record.
    /// </summary>
    /// <exception cref="OperationCanceledException">The token was cancelled.</exception>
    /// <exception cref="KafkaException">A partition cannot be read, or the group refuses the consumer, as with
    /// <see cref="PollAsync"/>.</exception>
    public IAsyncEnumerable<ConsumedRecord> ReadAsync(CancellationToken cancellation = default) =>
        Trace(ReadUntracedAsync(cancellation), static record => record.Traced);

    /// <summary>Returns records as <see cref="ReadAsync"/> does, without metrics and activities for the loop of the caller.</summary>
    internal async IAsyncEnumerable<ConsumedRecord> ReadUntracedAsync([EnumeratorCancellation] CancellationToken cancellation = default)
    {
        while (true)
        {
            PolledRecords records = await NextForLoopAsync(cancellation);
            try
            {
                while (group is not { MayDispatch: false } && records.TryTake(out ConsumedRecord record))
                {
                    yield return record;
                    records.Finish();
                    cancellation.ThrowIfCancellationRequested();
                    if (group is null)
                        continue;
                    group.MarkActive();
                    // Rebalances and automatic commits do not wait until all polled records are handled.
                    if (group.IsUnconfirmed || group.NeedsCaller)
                        await AdvanceGroupAsync(group, cancellation);
                }
            }
            finally
            {
                loop.End(records);
                spare = records.Take();
            }

            assigned.FinishAll();
        }
    }

    /// <summary>
    /// Begins to measure and trace the processing of records that <see cref="PollAsync"/> has returned. <see cref="ReadAsync"/> does that
    /// by itself. Thread-safe.
    /// </summary>
    /// <param name="records">A record, or several that are processed together.</param>
    /// <returns>The processing, which ends when it is disposed.</returns>
    public RecordProcessing BeginProcessing(params IReadOnlyList<ConsumedRecord> records) =>
        BeginProcessingOf(records, static record => record.Traced);

    /// <summary>
    /// Ends the current poll early, which then returns an empty list, or the next one if there is none. Thread-safe, unlike other calls:
    /// for a thread that has work for the one that polls.
    /// </summary>
    public void Wake() => poll.Wake();

    /// <summary>
    /// Commits all records that the caller has finished, including those of the last poll, unless the token is cancelled already.
    /// Within the loop of <see cref="ReadAsync"/> this includes the current record,
    /// unless the token of the loop is cancelled: call it after the record was handled. After the loop it does not include the last record,
    /// whose handler may have thrown. If that record was handled, commit it with
    /// <see cref="CommitAsync(ConsumedRecord, CancellationToken)"/>.
    /// </summary>
    /// <exception cref="InvalidOperationException"><see cref="ConsumerOptions.GroupId"/> is not set.</exception>
    /// <exception cref="KafkaException">The commit has failed. ILLEGAL_GENERATION and UNKNOWN_MEMBER_ID: the consumer has lost its
    /// partitions. REBALANCE_IN_PROGRESS: the group is being rebalanced.</exception>
    public Task CommitAsync(CancellationToken cancellation = default)
    {
        // The partitions are not used after the call has begun, so that callers need not await it before the next call.
        using CallGuard.Scope call = calls.Enter();
        GroupSubscription committing = Group;
        // The caller may have left its records because of the cancellation, and closing would commit those that count as finished.
        if (cancellation.IsCancellationRequested)
            return Task.FromCanceled(cancellation);
        // Within a poll, the call comes from the listener, and the current record of the loop is not finished.
        if (!call.IsNested && loop.Records is null)
            assigned.FinishAll();
        else if (!call.IsNested)
            loop.Records!.FinishUnlessCancelled();
        return committing.Commits.CommitAsync(assigned.Finished, cancellation);
    }

    /// <summary>
    /// Commits a record and all records before it in its partition. The first call also commits the positions at which the group has begun
    /// to read its other partitions, so that it continues there.
    /// </summary>
    /// <exception cref="InvalidOperationException"><see cref="ConsumerOptions.GroupId"/> is not set.</exception>
    /// <exception cref="KafkaException">The commit has failed, as with <see cref="CommitAsync(CancellationToken)"/>. ILLEGAL_GENERATION
    /// also means that the partition was revoked after the record had been read.</exception>
    public Task CommitAsync(ConsumedRecord record, CancellationToken cancellation = default)
    {
        using CallGuard.Scope call = calls.Enter();
        GroupSubscription committing = Group;
        ArgumentNullException.ThrowIfNull(record.Source, nameof(record));
        if (!assigned.Has(record.Source))
            throw new KafkaException(
                ErrorCode.IllegalGeneration,
                $"{record.Partition}: the consumer has lost the partition since it read offset {record.Offset}; its next reader gets the record again"
            );
        loop.Finish(record);
        return committing.Commits.CommitAsync(
            [
                new CommittedOffset(record.Partition, record.Offset + 1, record.LeaderEpoch),
                .. assigned.Starts.Where(start => start.Partition != record.Partition),
            ],
            cancellation
        );
    }

    /// <summary>Commits offsets, each of which is that of the next record to read.</summary>
    /// <exception cref="InvalidOperationException"><see cref="ConsumerOptions.GroupId"/> is not set.</exception>
    /// <exception cref="KafkaException">The commit has failed, as with <see cref="CommitAsync(CancellationToken)"/>.</exception>
    public Task CommitAsync(IReadOnlyCollection<CommittedOffset> offsets, CancellationToken cancellation = default)
    {
        using CallGuard.Scope call = calls.Enter();
        return Group.Commits.CommitAsync(offsets, cancellation);
    }

    /// <summary>
    /// Commits the finished records if <see cref="ConsumerOptions.AutoCommit"/> is set, leaves the group and closes the connections. Takes
    /// at most <see cref="ConsumerOptions.CloseTimeout"/>. A cancellation skips the remaining steps; the coordinator then removes the
    /// consumer after the session timeout.
    /// </summary>
    public async Task CloseAsync(CancellationToken cancellation = default)
    {
        if (closed)
            return;
        using CallGuard.Scope call = calls.Enter();
        closed = true;
        using var over = new CancellationTokenSource(options.CloseTimeout, cluster.Scheduler.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(over.Token, cancellation);
        try
        {
            await StopReadingAsync("the consumer was closed", either.Token);
        }
        finally
        {
            if (over.IsCancellationRequested && group is not null)
                cluster.Logger.CloseTimedOut(options.GroupId!, options.CloseTimeout);
            metadata.Stop();
            lag.Stop();
            group?.Dispose();
            cluster.Metrics.Remove(owner);
            await cluster.Links.CloseAsync(owner, either.Token);
            work.Dispose();
        }
    }

    /// <summary>Closes the consumer, as <see cref="CloseAsync"/> does.</summary>
    public async ValueTask DisposeAsync() => await CloseAsync();

    private GroupSubscription Group =>
        group is null ? throw new InvalidOperationException("commits require a group: set ConsumerOptions.GroupId")
        : transactions.IsOpen
            ? throw new InvalidOperationException(
                "the consumer belongs to a transaction, which commits its offsets: call Transaction.CommitAsync"
            )
        : group;

    /// <summary>Measures and traces the loop of the caller over records.</summary>
    internal IAsyncEnumerable<T> Trace<T>(IAsyncEnumerable<T> records, Func<T, TracedRecord> traced) =>
        new ProcessedRecords<T>(records, telemetry, traced);

    /// <inheritdoc cref="BeginProcessing"/>
    internal RecordProcessing BeginProcessingOf<T>(IReadOnlyList<T> records, Func<T, TracedRecord> traced) =>
        ConsumerTelemetry.Begin(cluster, options.GroupId, records, traced);

    /// <summary>Returns a record again that the caller could not read, and the later records of its partition.</summary>
    internal void PutBack(in ConsumedRecord record)
    {
        using CallGuard.Scope call = calls.Enter();
        if (!assigned.Has(record.Source))
            return;
        // Not SeekTo, which forgets where the group has begun to read the partition.
        record.Source.Rewind(record.Offset, record.LeaderEpoch);
        loop.Forget(record.Partition);
    }

    /// <summary>Returns a log for what the deserializers of a typed consumer leave out.</summary>
    internal Serialization.ReadLossLog NewLossLog() => new(cluster.Logger, options.GroupId);

    private async Task<PolledRecords> NextForLoopAsync(CancellationToken cancellation)
    {
        using CallGuard.Scope call = calls.Enter();
        // The list of a poll serves for the next one, because the loop hands out one record at a time.
        List<ConsumedRecord> next = Interlocked.Exchange(ref spare, null) ?? [];
        await NextAsync(next, Timeout.InfiniteTimeSpan, cancellation);
        return loop.Records = new PolledRecords(next, isRepeated: group is not null, cancellation);
    }

    private async Task AdvanceGroupAsync(GroupSubscription advancing, CancellationToken cancellation)
    {
        using CallGuard.Scope call = calls.Enter();
        if (advancing.IsUnconfirmed)
            await advancing.ConfirmAsync(cancellation);
        if (advancing.NeedsCaller)
            await advancing.AdvanceAsync(cancellation);
    }

    // Adds the next records to an empty list, or none after the timeout.
    private Task NextAsync(List<ConsumedRecord> records, TimeSpan timeout, CancellationToken cancellation)
    {
        ObjectDisposedException.ThrowIf(closed, this);
        cancellation.ThrowIfCancellationRequested();
        loop.Forget();
        lag.StartIfMeasured();
        return poll.NextAsync(records, timeout, finishesAll: loop.Records is null, cancellation);
    }

    private async Task StopReadingAsync(string reason, CancellationToken cancellation)
    {
        loop.Forget();
        loop.Records = null;
        if (subscription.IsActive)
            await group!.LeaveAsync(reason, cancellation);
        else if (group is not null)
            await group.Commits.CommitLastAsync(cancellation);
    }
}
