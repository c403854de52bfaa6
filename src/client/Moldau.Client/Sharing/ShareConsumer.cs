using System.Runtime.CompilerServices;
using Moldau.Client.Clusters;
using Moldau.Client.Consuming;
using Moldau.Client.Groups;
using Moldau.Client.Groups.Heartbeats;
using Moldau.Client.Telemetry;
using Moldau.Client.Waiting;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Client.Sharing;

/// <summary>
/// Reads records as a member of a share group (KIP-932), whose members work on the same partitions like on a queue. Each record is locked
/// for the consumer that gets it, which renews the lock in the background until the caller asks for further records, for up to
/// <see cref="ShareConsumerOptions.PollIntervalMax"/>. A record that is not acknowledged before its lock ends is delivered again. Takes one
/// call at a time; a call during another one throws an <see cref="InvalidOperationException"/>.
/// </summary>
/// <remarks>
/// With <see cref="AcknowledgementMode.Implicit"/>, the loop of <see cref="ReadAsync"/> accepts a record when the caller requests the next
/// one. If the loop ends earlier, by an exception or otherwise, its last record is released. Acknowledgements are sent with the next
/// requests; <see cref="CommitAsync"/> waits for them.
/// </remarks>
/// <example>
/// <code>
/// await using var consumer = new ShareConsumer(client, new ShareConsumerOptions { GroupId = "billing" });
/// consumer.Subscribe(["orders"]);
/// await foreach (SharedRecord record in consumer.ReadAsync(cancellation)) Handle(record.Value.Span);
/// </code>
/// </example>
public sealed class ShareConsumer : IAsyncDisposable
{
    /// <summary>The length at which brokers cut the cause of a failure.</summary>
    private const int CauseCharactersMax = 1000;

    private static readonly TimeSpan PollCheckMax = TimeSpan.FromSeconds(3);
    private readonly Cluster cluster;
    private readonly ShareConsumerOptions options;
    private readonly int owner;
    private readonly Signal work;
    private readonly ConsumerMetadata metadata;
    private readonly ShareMembership membership;
    private readonly ShareFetcher fetcher;
    private readonly ShareUpkeep upkeep;
    private readonly ConsumerTelemetry telemetry;
    private readonly ConsumerOperations operations;
    private readonly CallGuard calls = new();
    private readonly HashSet<AcquiredPartition> delivered = [];
    private volatile bool isWoken;
    private volatile Subscription subscription = Subscription.None;
    private bool closed;

    /// <summary>Initializes a consumer that shares the connections and metadata of a client.</summary>
    /// <exception cref="ArgumentException">The group has no name.</exception>
    /// <exception cref="ArgumentOutOfRangeException">An option is out of range.</exception>
    public ShareConsumer(KafkaClient client, ShareConsumerOptions options)
    {
        ArgumentException.ThrowIfNullOrEmpty(options.GroupId, nameof(options.GroupId));
        ArgumentOutOfRangeException.ThrowIfLessThan(options.PollRecordsMax, 1, nameof(options.PollRecordsMax));
        cluster = client.Cluster;
        this.options = options;
        owner = cluster.NextOwner();
        work = new Signal(cluster.Scheduler.Time);
        metadata = new ConsumerMetadata(cluster, work, owner);
        membership = new ShareMembership(cluster, options, owner, work);
        fetcher = new ShareFetcher(cluster, options, membership.MemberId, owner, work, metadata);
        upkeep = new ShareUpkeep(cluster.Scheduler, fetcher);
        cluster.WarnOfIgnored(options.IgnoredProperties);
        telemetry = new ConsumerTelemetry(cluster, options.GroupId);
        operations = new ConsumerOperations(cluster, options.GroupId);
    }

    /// <summary>Gets the partitions from which the consumer reads, together with other members of the group.</summary>
    public IReadOnlyList<TopicPartition> Assignment
    {
        get
        {
            using CallGuard.Scope call = calls.Enter();
            return [.. membership.Assigned.Values];
        }
    }

    /// <summary>
    /// Gets how long a record is locked, from its delivery or the last renewal (<c>share.record.lock.duration.ms</c>); null before the
    /// first response.
    /// </summary>
    public TimeSpan? LockDuration => fetcher.LockDuration;

    /// <inheritdoc cref="Consumer.Stall"/>
    public string? Stall => PartitionProgress.StallOf(cluster, subscription, membership.Lease, fetcher.Progress, options.FetchWaitMax);

    /// <summary>Gets whether the coordinator has accepted a heartbeat within the session timeout. Thread-safe.</summary>
    internal bool IsMember => membership.Lease.IsValid;

    /// <summary>Subscribes to topics. Replaces an earlier subscription.</summary>
    /// <exception cref="ArgumentException"><paramref name="topics"/> is empty.</exception>
    public void Subscribe(IEnumerable<string> topics)
    {
        using CallGuard.Scope call = calls.Enter();
        ObjectDisposedException.ThrowIf(closed, this);
        HashSet<string> wanted = [.. topics];
        if (wanted.Count == 0)
            throw new ArgumentException("at least one topic is required; call UnsubscribeAsync to end the subscription", nameof(topics));
        foreach (string topic in wanted)
            cluster.AddInterest(topic, options.AllowTopicCreation, owner);
        metadata.KeepTopics(wanted.Concat(membership.Assigned.Values.Select(static partition => partition.Topic)));
        // The time without a membership counts from here.
        if (subscription.IsEmpty)
            membership.Lease.End();
        subscription = new Subscription(wanted);
        membership.Subscribe(subscription);
        upkeep.Start();
    }

    /// <summary>
    /// Sends the acknowledgements, releases all other records and leaves the group. Takes at most
    /// <see cref="ShareConsumerOptions.CloseTimeout"/>; a cancellation skips the remaining steps.
    /// </summary>
    public async Task UnsubscribeAsync(CancellationToken cancellation = default)
    {
        using CallGuard.Scope call = calls.Enter();
        await StopAsync(cancellation);
        metadata.KeepTopics([]);
    }

    /// <summary>Returns the next records, or an empty list after the timeout.</summary>
    /// <exception cref="InvalidOperationException">The consumer is not subscribed.</exception>
    /// <exception cref="KafkaException">The group refuses the consumer, or a partition cannot be read. The next poll tries
    /// again.</exception>
    public async Task<IReadOnlyList<SharedRecord>> PollAsync(TimeSpan timeout, CancellationToken cancellation = default)
    {
        using CallGuard.Scope call = calls.Enter();
        // The caller may have left its records because of the cancellation.
        cancellation.ThrowIfCancellationRequested();
        MoveOn();
        List<SharedRecord> records = [];
        long began = operations.Begin();
        try
        {
            if (!await WaitAsync(new Deadline(cluster.Scheduler.Time, timeout), cancellation))
                return records;
        }
        catch (KafkaException e)
        {
            operations.PollFailed(began, e);
            throw;
        }

        while (records.Count < options.PollRecordsMax && fetcher.TryTake(out SharedRecord record))
        {
            records.Add(record);
            delivered.Add(record.Source);
        }

        foreach (IGrouping<TopicPartition, SharedRecord> partition in records.GroupBy(static record => record.Partition))
            telemetry.Count(partition.Key, partition.Count());
        operations.Polled(began, records, static record => record.Traced);
        return records;
    }

    /// <summary>Returns records until the token is cancelled.</summary>
    /// <exception cref="InvalidOperationException">The consumer is not subscribed.</exception>
    /// <exception cref="OperationCanceledException">The token was cancelled.</exception>
    /// <exception cref="KafkaException">As with <see cref="PollAsync"/>.</exception>
    public IAsyncEnumerable<SharedRecord> ReadAsync(CancellationToken cancellation = default) =>
        Trace(ReadUntracedAsync(cancellation), static record => record.Traced);

    /// <summary>
    /// Begins to measure and trace the processing of records that <see cref="PollAsync"/> has returned. <see cref="ReadAsync"/> does that by
    /// itself. Thread-safe.
    /// </summary>
    /// <param name="records">A record, or several that are processed together.</param>
    /// <returns>The processing, which ends when it is disposed.</returns>
    public RecordProcessing BeginProcessing(params IReadOnlyList<SharedRecord> records) =>
        BeginProcessingOf(records, static record => record.Traced);

    /// <summary>
    /// Acknowledges a record. The acknowledgement is sent with one of the next requests, see <see cref="CommitAsync"/>.
    /// </summary>
    /// <exception cref="InvalidOperationException">The record was acknowledged already.</exception>
    public void Acknowledge(SharedRecord record, Acknowledgement acknowledgement = Acknowledgement.Accept)
    {
        if (!Enum.IsDefined(acknowledgement))
            throw new ArgumentOutOfRangeException(nameof(acknowledgement), acknowledgement, "there is no such acknowledgement");
        Settle(record, acknowledgement, cause: null);
    }

    /// <summary>Rejects a record, as <see cref="Acknowledge"/> does, and says why.</summary>
    /// <param name="record">The record.</param>
    /// <param name="cause">
    /// The header <c>__dlq.errors.message</c> of the record's dead letter, up to 1,000 characters. Apache Kafka ignores it.
    /// </param>
    /// <exception cref="InvalidOperationException">The record was acknowledged already.</exception>
    public void Reject(SharedRecord record, string cause) => Settle(record, Acknowledgement.Reject, cause);

    /// <summary>Releases a record, as <see cref="Acknowledge"/> does, and says why, in case this was its last delivery.</summary>
    /// <inheritdoc cref="Reject" path="/param"/>
    /// <exception cref="InvalidOperationException">The record was acknowledged already.</exception>
    public void Release(SharedRecord record, string cause) => Settle(record, Acknowledgement.Release, cause);

    /// <summary>Acknowledges a record, as <see cref="Acknowledge"/> does. Thread-safe, also during another call.</summary>
    internal void AcknowledgeConcurrently(in SharedRecord record, Acknowledgement acknowledgement, string? cause = null) =>
        fetcher.TryAcknowledge(record, acknowledgement, cause);

    /// <summary>Renews the lock of a record for a time longer, because it waits for a retry. Thread-safe.</summary>
    internal void Postpone(in SharedRecord record, TimeSpan delay) => fetcher.Postpone(record, delay);

    /// <summary>Returns whether a record is still locked for the consumer, which is its lease. Thread-safe.</summary>
    internal bool Holds(in SharedRecord record) => fetcher.Holds(record);

    /// <summary>Renews the locks of all unacknowledged records for another <see cref="ShareConsumerOptions.PollIntervalMax"/>.</summary>
    internal void KeepLocks() => fetcher.TouchAll();

    /// <summary>Ends the current <see cref="PollAsync"/> or <see cref="IdleAsync"/>, or the next one if there is none. Thread-safe.</summary>
    internal void Wake()
    {
        isWoken = true;
        work.Set();
    }

    /// <summary>Waits up to a time without acquiring records. Counts as a poll, so that the consumer keeps its membership and locks.</summary>
    /// <exception cref="KafkaException">The group refuses the consumer.</exception>
    internal async Task IdleAsync(TimeSpan timeout, CancellationToken cancellation)
    {
        using CallGuard.Scope call = calls.Enter();
        using CancellationTokenRegistration registration = WakeAt(cancellation);
        membership.Advance();
        fetcher.SendDue();
        if (!isWoken)
            await work.WaitAsync(timeout);
        isWoken = false;
        cancellation.ThrowIfCancellationRequested();
    }

    /// <summary>
    /// Sends all acknowledgements and waits for the responses. With <see cref="AcknowledgementMode.Implicit"/> this accepts all records of
    /// the last poll, and the current record of a loop.
    /// </summary>
    /// <exception cref="KafkaException">Acknowledgements were refused since the last call, for example because the lock of a record has
    /// ended (INVALID_RECORD_STATE). These records are delivered again.</exception>
    public async Task CommitAsync(CancellationToken cancellation = default)
    {
        using CallGuard.Scope call = calls.Enter();
        ObjectDisposedException.ThrowIf(closed, this);
        cancellation.ThrowIfCancellationRequested();
        AcceptDelivered();
        using CancellationTokenRegistration registration = WakeAt(cancellation);
        await fetcher.FlushAsync(cancellation);
    }

    /// <summary>
    /// Sends the acknowledgements, releases all other records, leaves the group and closes the connections. Takes at most
    /// <see cref="ShareConsumerOptions.CloseTimeout"/>; a cancellation skips the remaining steps. Records of the last poll that were not
    /// acknowledged are released: call <see cref="CommitAsync"/> before.
    /// </summary>
    public async Task CloseAsync(CancellationToken cancellation = default)
    {
        if (closed)
            return;
        using CallGuard.Scope call = calls.Enter();
        closed = true;
        try
        {
            await StopAsync(cancellation);
        }
        finally
        {
            metadata.Stop();
            await cluster.Links.CloseAsync(owner, cancellation);
            work.Dispose();
        }
    }

    /// <summary>Closes the consumer, as <see cref="CloseAsync"/> does.</summary>
    public async ValueTask DisposeAsync() => await CloseAsync();

    /// <summary>Returns records as <see cref="ReadAsync"/> does, without activities.</summary>
    internal async IAsyncEnumerable<SharedRecord> ReadUntracedAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        while (true)
        {
            SharedRecord record = await NextAsync(cancellation);
            bool isFinished = false;
            try
            {
                yield return record;
                isFinished = true;
            }
            finally
            {
                if (options.AcknowledgementMode == AcknowledgementMode.Implicit)
                    fetcher.TryAcknowledge(record, isFinished ? Acknowledgement.Accept : Acknowledgement.Release);
            }

            cancellation.ThrowIfCancellationRequested();
        }
    }

    /// <summary>Measures and traces the loop of the caller.</summary>
    internal IAsyncEnumerable<T> Trace<T>(IAsyncEnumerable<T> records, Func<T, TracedRecord> traced) =>
        new ProcessedRecords<T>(records, telemetry, traced);

    /// <inheritdoc cref="BeginProcessing"/>
    internal RecordProcessing BeginProcessingOf<T>(IReadOnlyList<T> records, Func<T, TracedRecord> traced) =>
        ConsumerTelemetry.Begin(cluster, options.GroupId, records, traced);

    /// <summary>Keeps a record that the caller has not seen, and returns it next. That does not count as another delivery.</summary>
    internal void PutBack(in SharedRecord record) => fetcher.PutBack(record);

    /// <summary>Returns a log for what the deserializers of a typed consumer leave out.</summary>
    internal Serialization.ReadLossLog NewLossLog() => new(cluster.Logger, options.GroupId);

    private void Settle(SharedRecord record, Acknowledgement acknowledgement, string? cause)
    {
        ArgumentNullException.ThrowIfNull(record.Source, nameof(record));
        using CallGuard.Scope call = calls.Enter();
        if (!fetcher.TryAcknowledge(record, acknowledgement, cause?[..Math.Min(cause.Length, CauseCharactersMax)]))
            throw new InvalidOperationException($"{record.Partition} offset {record.Offset} was acknowledged already");
    }

    private async ValueTask<SharedRecord> NextAsync(CancellationToken cancellation)
    {
        using CallGuard.Scope call = calls.Enter();
        membership.MarkActive();
        MoveOn();
        fetcher.SendDue();
        SharedRecord record;
        while (!fetcher.TryTake(out record))
            await WaitAsync(new Deadline(cluster.Scheduler.Time, Timeout.InfiniteTimeSpan), cancellation);
        telemetry.Count(record.Partition, 1);
        delivered.Add(record.Source);
        return record;
    }

    // Returns false after the deadline.
    private async Task<bool> WaitAsync(Deadline deadline, CancellationToken cancellation)
    {
        ObjectDisposedException.ThrowIf(closed, this);
        if (subscription.IsEmpty)
            throw new InvalidOperationException("the consumer is not subscribed: call Subscribe first");
        cancellation.ThrowIfCancellationRequested();
        using CancellationTokenRegistration registration = WakeAt(cancellation);
        while (true)
        {
            membership.Advance();
            fetcher.SendDue();
            if (fetcher.HasRecords())
                return true;
            fetcher.ThrowFailure();
            metadata.ThrowFailure();
            metadata.RefreshIfDue();
            fetcher.Send(membership.Assigned);
            cancellation.ThrowIfCancellationRequested();
            if (deadline.IsExpired || isWoken)
            {
                isWoken = false;
                return false;
            }

            // Also reports regularly that the caller polls.
            await work.WaitAsync(deadline.AtMost(PollCheckMax < options.PollIntervalMax / 2 ? PollCheckMax : options.PollIntervalMax / 2));
        }
    }

    private CancellationTokenRegistration WakeAt(CancellationToken cancellation) =>
        cancellation.UnsafeRegister(static signal => ((Signal)signal!).Set(), work);

    private void AcceptDelivered()
    {
        if (options.AcknowledgementMode == AcknowledgementMode.Implicit && delivered.Count > 0)
            fetcher.AcceptAll(delivered);
    }

    // The caller asks for further records.
    private void MoveOn()
    {
        AcceptDelivered();
        if (options is { AcknowledgementMode: AcknowledgementMode.Explicit, RenewAcrossPolls: false } && delivered.Count > 0)
            fetcher.Leave(delivered);
        delivered.Clear();
    }

    private async Task StopAsync(CancellationToken cancellation)
    {
        subscription = Subscription.None;
        upkeep.Stop();
        delivered.Clear();
        using var over = new CancellationTokenSource(options.CloseTimeout, cluster.Scheduler.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(over.Token, cancellation);
        using CancellationTokenRegistration registration = WakeAt(either.Token);
        try
        {
            await fetcher.EndAsync(either.Token);
        }
        catch (OperationCanceledException) when (either.IsCancellationRequested)
        {
            // The leaders release the records when the connection is closed, or their locks end.
        }

        await membership.LeaveAsync(either.Token);
    }
}
