using System.Diagnostics;
using Moldau.Client.Clusters;
using Moldau.Client.Consuming;
using Moldau.Client.Telemetry;
using Moldau.Client.Transactions;
using Moldau.Client.Waiting;
using Moldau.Protocol;

namespace Moldau.Client.Producing;

/// <summary>
/// Sends records to topics, in batches for each partition and in the order of the calls. Thread-safe. Calls of one thread keep their order
/// even if they are not awaited. The order of calls from several threads is undefined. A record is copied before its call returns, and from
/// then on flushes, commits and the disposal wait for it.
/// </summary>
/// <example>
/// <code>
/// await using var producer = new Producer(client);
/// DeliveryReport report = await producer.ProduceAsync(new ProducerRecord("lines", "hello"u8.ToArray()));  // in the log
/// Delivery delivery = await producer.EnqueueAsync(new ProducerRecord("lines", "world"u8.ToArray()));     // in the buffer
/// report = await delivery;                                                                               // in the log
/// </code>
/// </example>
public sealed class Producer : IProducer, IAsyncDisposable
{
    private readonly Cluster cluster;
    private readonly ProducerOptions options;
    private readonly Accumulator accumulator;
    private readonly Sender sender;
    private readonly MetadataWaitQueue waiting;
    private readonly Admissions admissions;
    private readonly TopicTurns turns = new();
    private readonly TransactionRequests? requests;
    private readonly TransactionalProducer? transactions;
    private readonly CancellationTokenSource closing = new();
    private readonly CancellationTokenSource abandoning = new();
    private readonly TaskCompletionSource ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Transaction? transaction;
    private int isBeginning;
    private int closed;

    /// <summary>Initializes a producer that shares the metadata of a client.</summary>
    /// <exception cref="ArgumentOutOfRangeException">An option is out of range.</exception>
    /// <exception cref="ArgumentException">The options do not allow transactions.</exception>
    public Producer(KafkaClient client, ProducerOptions? options = null)
    {
        cluster = client.Cluster;
        this.options = options ?? new ProducerOptions();
        this.options.Check();
        cluster.WarnOfIgnored(this.options.IgnoredProperties);
        Predicate<int>? isNear = this.options.RackAware ? broker => cluster.Snapshot.Broker(broker)?.Rack == this.options.Rack : null;
        accumulator = new Accumulator(this.options, cluster.Scheduler, cluster.Options.RecordClock, isNear);
        ClientGauges.Add(accumulator.Memory);
        requests = this.options.TransactionalId is null ? null : new TransactionRequests(cluster, this.options);
        sender = new Sender(cluster, accumulator, this.options, requests);
        if (requests is not null)
            transactions = new TransactionalProducer(cluster, this.options, accumulator, sender.Transaction!, requests);
        waiting = new MetadataWaitQueue(cluster, this.options.AllowTopicCreation, closing.Token);
        // The commit of a transaction reports its failures.
        admissions = new Admissions(
            cluster.Tags,
            sender.FailureLog,
            requests is null && this.options.ThrowOnUnobservedFailures ? sender.Unobserved : null
        );
        sender.Start();
    }

    /// <summary>Gets the number of batches that were delivered or have failed.</summary>
    internal long CompletedBatches => sender.Completed;

    /// <inheritdoc cref="Accumulator.RetriedFailure"/>
    internal KafkaException? RetriedFailure => accumulator.RetriedFailure;

    private CancellationToken Aborting => transactions?.Stopping ?? CancellationToken.None;

    /// <summary>
    /// Appends a record to the buffer. Waits only for metadata and for free memory. Await the returned <see cref="Delivery"/> to know that
    /// the record is in the log.
    /// </summary>
    /// <exception cref="KafkaException">The record is too large (MESSAGE_TOO_LARGE), the topic or partition does not exist, there is no
    /// metadata for it, or the client is closed (OPERATION_NOT_ATTEMPTED).</exception>
    /// <exception cref="KafkaTimeoutException">The buffer was full for <see cref="ProducerOptions.BlockTimeout"/>.</exception>
    /// <exception cref="ObjectDisposedException">The producer is closed, or its closing has given up on the record.</exception>
    /// <exception cref="InvalidOperationException">The producer has a <see cref="ProducerOptions.TransactionalId"/>: records are added to a
    /// <see cref="Transaction"/>.</exception>
    public ValueTask<Delivery> EnqueueAsync(in ProducerRecord record, CancellationToken cancellation = default)
    {
        try
        {
            RefuseIfTransactional();
            return Admit(record.Topic, AppendAsync(record, cancellation));
        }
        catch (Exception e)
        {
            CountUnsent(record.Topic, e);
            throw;
        }
    }

    /// <summary>
    /// Begins a transaction, to which records are added with <see cref="Transaction.EnqueueAsync"/>. One transaction can be open at a time.
    /// The first call excludes earlier producers with the same <see cref="ProducerOptions.TransactionalId"/>, and aborts their open
    /// transaction.
    /// </summary>
    /// <param name="consumer">
    /// A consumer whose offsets are committed with the transaction, or null: those of all records that it has returned since the last
    /// commit. If the transaction is aborted, the consumer returns these records again. It needs a <see cref="ConsumerOptions.GroupId"/>,
    /// and <see cref="ConsumerOptions.AutoCommit"/> set to false.
    /// </param>
    /// <param name="cancellation">Stops waiting for the coordinator.</param>
    /// <exception cref="InvalidOperationException">The producer has no transactional id, its last transaction has not ended, or the consumer
    /// commits automatically.</exception>
    /// <exception cref="ProducerFencedException">Another producer with the same transactional id has started.</exception>
    /// <exception cref="KafkaException">The coordinator refuses the producer or cannot be reached.</exception>
    public async Task<Transaction> BeginTransactionAsync(Consumer? consumer = null, CancellationToken cancellation = default)
    {
        ObjectDisposedException.ThrowIf(Volatile.Read(ref closed) != 0, this);
        if (transactions is null)
            throw new InvalidOperationException("transactions require a name: set ProducerOptions.TransactionalId (transactional.id)");
        transactions.ThrowIfFenced();
        if (transaction is { HasEnded: false } || Interlocked.Exchange(ref isBeginning, 1) != 0)
            throw new InvalidOperationException(
                "the last transaction has not ended: commit or dispose it. For several transactions at a time, use a producer with a TransactionalId of its own for each"
            );
        try
        {
            ConsumerTransactions? offsets = consumer?.Transactions;
            offsets?.Check();
            offsets?.CheckCluster(cluster);
            await transactions.BeginAsync(cancellation);
            return transaction = new Transaction(this, cluster, transactions, offsets);
        }
        finally
        {
            Volatile.Write(ref isBeginning, 0);
        }
    }

    /// <summary>Counts the record of a call that throws before it returns.</summary>
    internal void CountUnsent(string? topic, Exception failure) => admissions.CountUnsent(topic, failure);

    /// <exception cref="InvalidOperationException">Records of this producer have to be added to a transaction.</exception>
    internal void RefuseIfTransactional()
    {
        if (transactions is not null)
            throw new InvalidOperationException(
                "the producer has a TransactionalId: call BeginTransactionAsync, and EnqueueAsync or ProduceAsync of the Transaction"
            );
    }

    /// <summary>
    /// Makes a record count for flushes, the disposal and the commit of a worker. Each public call that adds a record returns the result.
    /// </summary>
    internal ValueTask<Delivery> Admit(string topic, ValueTask<Delivery> appending)
    {
        EnqueuedRecords? flow = transactions is null ? EnqueuedRecords.Current : null;
        if (appending.IsCompletedSuccessfully)
        {
            flow?.Add(appending.Result, null);
            return appending;
        }

        AdmittedCall call = admissions.Add(topic, appending);
        flow?.Add(default, call);
        return new ValueTask<Delivery>(call, token: 0);
    }

    /// <summary>
    /// Appends a record to the buffer, or copies it for the time in which it waits. If the producer is transactional, the caller has an open
    /// transaction.
    /// </summary>
    internal ValueTask<Delivery> AppendAsync(in ProducerRecord record, CancellationToken cancellation)
    {
        ObjectDisposedException.ThrowIf(Volatile.Read(ref closed) != 0, this);
        if (record.Topic is null)
            throw new ArgumentException("the record has no topic", nameof(record));
        return turns.Has(record.Topic)
            ? WaitForTurnAsync(record.Topic, record.BytesMax, Task.FromResult(record.Copy()), cancellation)
            : InterceptAndAppendAsync(record, cancellation);
    }

    /// <summary>Appends a record when its serializers have ended, before those of later calls for its topic.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="bytes">The memory that the waiting record holds.</param>
    /// <param name="written">The record, which shares no memory with the caller.</param>
    /// <param name="cancellation">The token of the caller.</param>
    internal ValueTask<Delivery> AppendAsync(string topic, long bytes, Task<ProducerRecord> written, CancellationToken cancellation)
    {
        ObjectDisposedException.ThrowIf(Volatile.Read(ref closed) != 0, this);
        return WaitForTurnAsync(topic, bytes, written, cancellation);
    }

    /// <summary>
    /// Sends a record and waits for its delivery. To send many records, use <see cref="EnqueueAsync"/>, which fills batches.
    /// </summary>
    /// <exception cref="KafkaException">The record was not delivered, or it is unknown whether it is in the log.</exception>
    public async Task<DeliveryReport> ProduceAsync(ProducerRecord record, CancellationToken cancellation = default) =>
        await (await EnqueueAsync(record, cancellation)).AsTask().OrCancelled(cancellation);

    /// <summary>Has a record written to its topic at a later time. Waits until the topic of schedules has it.</summary>
    /// <returns>The position of the schedule.</returns>
    /// <exception cref="ArgumentException">As with <see cref="Schedule.Wrap"/>.</exception>
    /// <exception cref="KafkaException">The schedule was not delivered, or it is unknown whether it is in the log.</exception>
    public Task<DeliveryReport> ScheduleAsync(ProducerRecord record, Schedule schedule, CancellationToken cancellation = default) =>
        ProduceAsync(schedule.Wrap(record), cancellation);

    /// <summary>
    /// Sends the records of all earlier calls without lingering, and waits until each of them was delivered or has failed. Includes records
    /// that wait for a schema, for metadata or for free memory.
    /// </summary>
    /// <exception cref="KafkaException">Records have failed whose call or <see cref="Delivery"/> nobody has awaited, see
    /// <see cref="ProducerOptions.ThrowOnUnobservedFailures"/>. Each failure is reported once.</exception>
    public async Task FlushAsync(CancellationToken cancellation = default)
    {
        await DrainAsync(cancellation);
        sender.Unobserved.ThrowIfAny();
    }

    /// <summary>Refuses further records, delivers those of all earlier calls, and closes the connections.</summary>
    /// <param name="cancellation">Fails the remaining records, whose <see cref="Delivery"/> throws. The call itself does not throw then.</param>
    /// <inheritdoc cref="FlushAsync" path="/exception"/>
    public async Task CloseAsync(CancellationToken cancellation = default)
    {
        await EndOnceAsync(cancellation);
        if (!cancellation.IsCancellationRequested)
            sender.Unobserved.ThrowIfAny();
    }

    /// <summary>
    /// Closes the producer, as <see cref="CloseAsync"/> does. Fails the remaining records if none was delivered for
    /// <see cref="ProducerOptions.CloseTimeout"/>.
    /// </summary>
    /// <inheritdoc cref="FlushAsync" path="/exception"/>
    public async ValueTask DisposeAsync()
    {
        Task close = CloseAsync();
        for (long before = -1; !close.IsCompleted && before != sender.Completed; )
        {
            before = sender.Completed;
            using var over = new CancellationTokenSource(options.CloseTimeout, cluster.Scheduler.Time);
            await close
                .OrCancelled(over.Token)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }

        abandoning.Cancel();
        await close;
    }

    private static async Task WaitForAllAsync(List<Task> tasks, CancellationToken cancellation)
    {
        foreach (Task task in tasks)
            await task.OrCancelled(cancellation)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
    }

    private async Task DrainAsync(CancellationToken cancellation)
    {
        List<Task> appends = admissions.Open();
        await FlushBufferAsync(cancellation);
        if (appends.Count == 0)
            return;
        // A topic can be missing for a long time, in which other records linger as usual.
        await WaitForAllAsync(appends, cancellation);
        await FlushBufferAsync(cancellation);
    }

    private async Task EndOnceAsync(CancellationToken cancellation)
    {
        using CancellationTokenRegistration registration = cancellation.UnsafeRegister(
            static source => ((CancellationTokenSource)source!).Cancel(),
            abandoning
        );
        if (Interlocked.Exchange(ref closed, 1) != 0)
        {
            await ended.Task;
            return;
        }

        try
        {
            await EndAsync();
        }
        finally
        {
            ended.SetResult();
        }
    }

    private async Task FlushBufferAsync(CancellationToken cancellation)
    {
        accumulator.BeginFlush();
        sender.Wake();
        try
        {
            await WaitForAllAsync(accumulator.Deliveries(), cancellation);
            cancellation.ThrowIfCancellationRequested();
        }
        finally
        {
            accumulator.EndFlush();
        }
    }

    private async Task EndAsync()
    {
        // A commit or abort that the application has begun and not awaited.
        List<Task> ending = transaction?.Ending is { } begun ? [begun] : [];
        await WaitForAllAsync(ending, abandoning.Token);
        if (transaction is { HasEnded: false, Ending: null } open)
            await open.DisposeAsync();
        await TryDrainAsync();
        closing.Cancel();
        accumulator.Close();
        // The calls that still wait fail now. Another thread may have appended a record after the first flush.
        await WaitForInterruptedAsync(admissions.Open());
        admissions.AbandonOpen();
        await TryDrainAsync();
        await sender.StopAsync();
        await WaitForInterruptedAsync(ending);
        if (requests is not null)
            await requests.CloseAsync();
        ClientGauges.Remove(accumulator.Memory);
        accumulator.Dispose();
    }

    private async Task WaitForInterruptedAsync(List<Task> calls)
    {
        using var over = new CancellationTokenSource(Limits.InterruptionTime, cluster.Scheduler.Time);
        await WaitForAllAsync(calls, over.Token);
    }

    private async Task TryDrainAsync()
    {
        try
        {
            await DrainAsync(abandoning.Token);
        }
        catch (OperationCanceledException)
        {
            // Stopping the sender fails the remaining records.
        }
    }

    private async ValueTask<Delivery> WaitForTurnAsync(
        string topic,
        long bytes,
        Task<ProducerRecord> written,
        CancellationToken cancellation
    )
    {
        ValueTask<Delivery> appending;
        using (TopicTurns.Turn turn = turns.Enter(topic))
        using (admissions.Hold(bytes))
        {
            CancellationToken aborting = Aborting;
            using CancellationTokenSource either = LinkWith(aborting, cancellation);
            ProducerRecord record;
            try
            {
                record = await WaitForSerializerAsync(topic, written, either.Token);
                await turn.Due.OrCancelled(either.Token);
                either.Token.ThrowIfCancellationRequested();
            }
            catch (OperationCanceledException) when (either.IsCancellationRequested && !cancellation.IsCancellationRequested)
            {
                throw Interruption(aborting);
            }

            // The record is in the buffer, or has its place in the queues for metadata and memory, when this call returns.
            appending = InterceptAndAppendAsync(record, cancellation);
        }

        return await appending;
    }

    // Flushes, commits and all later records of the topic wait for this one.
    private async Task<ProducerRecord> WaitForSerializerAsync(string topic, Task<ProducerRecord> written, CancellationToken cancellation)
    {
        if (written.IsCompleted)
            return await written;
        using var over = new CancellationTokenSource(Limits.ProgressTime, cluster.Scheduler.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(over.Token, cancellation);
        try
        {
            return await written.OrCancelled(either.Token);
        }
        catch (OperationCanceledException) when (over.IsCancellationRequested && !cancellation.IsCancellationRequested)
        {
            throw new KafkaTimeoutException(
                $"a serializer for topic '{topic}' has not ended within {(long)Limits.ProgressTime.TotalSeconds} s, so the record was not sent"
            );
        }
    }

    private CancellationTokenSource LinkWith(CancellationToken aborting, CancellationToken cancellation) =>
        CancellationTokenSource.CreateLinkedTokenSource([closing.Token, cluster.Links.Closing, aborting, cancellation]);

    // Returns why a token of LinkWith was cancelled, if not by the caller.
    private Exception Interruption(CancellationToken aborting) =>
        cluster.Links.Closing.IsCancellationRequested ? BrokerLink.Closed(cluster.Links.Fault)
        : aborting.IsCancellationRequested && transactions!.Failure is { } failure ? failure
        : new ObjectDisposedException(nameof(Producer), "the producer was closed before the record was in the buffer");

    private ValueTask<Delivery> InterceptAndAppendAsync(in ProducerRecord record, CancellationToken cancellation)
    {
        if (options.Interceptors.Count == 0)
            return TraceAndAppendAsync(record, cancellation);
        ProducerRecord changed = record;
        foreach (IProducerInterceptor interceptor in options.Interceptors)
            changed = interceptor.OnSending(changed);
        return TraceAndAppendAsync(changed, cancellation);
    }

    private ValueTask<Delivery> TraceAndAppendAsync(in ProducerRecord record, CancellationToken cancellation) =>
        ClientTelemetry.Source.HasListeners() || (options.TraceHeaders && Activity.Current is not null)
            ? AppendWithActivityAsync(record, cancellation)
            : AppendAsync(record, null, cancellation);

    private async ValueTask<Delivery> AppendWithActivityAsync(ProducerRecord record, CancellationToken cancellation)
    {
        Activity? activity = ProducerTelemetry.Start(ref record, options.TraceHeaders, cluster.Tags);
        try
        {
            return await AppendAsync(record, activity, cancellation);
        }
        catch (Exception e)
        {
            if (activity is not null)
                ProducerTelemetry.Stop(activity, null, -1, e);
            throw;
        }
    }

    private ValueTask<Delivery> AppendAsync(in ProducerRecord record, Activity? activity, CancellationToken cancellation)
    {
        cluster.Links.ThrowIfClosed();
        int bytes = record.BytesMax;
        if (options.TooLarge(bytes) is { } refusal)
            return ValueTask.FromException<Delivery>(refusal);
        if (
            cluster.Snapshot.Topic(record.Topic) is not { Error: ErrorCode.None } topic
            || waiting.Has(record.Topic, record.Partition)
            || (record.Partition is { } given && topic.Partition(given) is null)
            || !accumulator.Memory.TryAcquire(bytes)
        )
        {
            return WaitAndAppendAsync(record.Copy(), bytes, activity, cancellation);
        }

        return ValueTask.FromResult(Append(topic, record, bytes, activity));
    }

    private Delivery Append(TopicMetadata topic, in ProducerRecord record, int bytes, Activity? activity)
    {
        topic.Use.Mark();
        try
        {
            Delivery delivery = accumulator.Append(topic, record, bytes, activity, out bool wakes);
            if (wakes)
                sender.Wake();
            return delivery;
        }
        catch
        {
            accumulator.Memory.Release(bytes);
            throw;
        }
    }

    private async ValueTask<Delivery> WaitAndAppendAsync(
        ProducerRecord record,
        int bytes,
        Activity? activity,
        CancellationToken cancellation
    )
    {
        var deadline = new Deadline(cluster.Scheduler.Time, options.BlockTimeout);
        using Admissions.HeldBytes held = admissions.Hold(bytes);
        CancellationToken aborting = Aborting;
        using CancellationTokenSource either = LinkWith(aborting, cancellation);
        try
        {
            return await waiting.ContinueAsync(
                new NeededMetadata(record.Topic),
                deadline,
                topic =>
                    record.Partition is { } given
                        ? waiting.ContinueAsync(new NeededMetadata(topic.Name, given), deadline, AppendTo, either.Token)
                        : AppendTo(topic),
                either.Token
            );
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw Interruption(aborting);
        }

        Task<Delivery> AppendTo(TopicMetadata topic) => AcquireAndAppendAsync(topic, record, bytes, activity, deadline, either.Token);
    }

    private async Task<Delivery> AcquireAndAppendAsync(
        TopicMetadata topic,
        ProducerRecord record,
        int bytes,
        Activity? activity,
        Deadline deadline,
        CancellationToken cancellation
    )
    {
        if (accumulator.Memory.TryAcquire(bytes))
            return Append(topic, record, bytes, activity);
        using var over = new CancellationTokenSource(deadline.Remaining, cluster.Scheduler.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(over.Token, cancellation);
        Delivery delivery = default;
        Task acquiring = accumulator.Memory.AcquireAsync(bytes, () => delivery = Append(topic, record, bytes, activity), either.Token);
        // While a caller waits for memory, batches are sent without lingering.
        sender.Wake();
        try
        {
            await acquiring;
            return delivery;
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new KafkaTimeoutException(
                $"the buffer was full for {options.BlockTimeout.TotalSeconds:0.#} s: {nameof(ProducerOptions.BufferBytes)} (buffer.memory) is {options.BufferBytes} bytes, all of them used by records that are not delivered yet",
                accumulator.LastFailure
            );
        }
    }
}
