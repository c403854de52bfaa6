using Moldau.Client;
using Moldau.Client.Producing;
using Moldau.Connect.Hosting.Configuration;
using Moldau.Connect.Hosting.Storage;
using Moldau.Protocol;

namespace Moldau.Connect.Hosting.Running;

/// <summary>Provides a base class that writes the records and offsets of a source task with one guarantee. Not thread-safe.</summary>
internal abstract class SourceWriter : IAsyncDisposable
{
    private readonly KafkaClient client;

    protected SourceWriter(JobRunner job, ProducerOptions defaults)
    {
        Job = job;
        ProducerOptions options = job.Settings.Clients.ProducerOptions(defaults);
        if (options is { TransactionalId: not null } and not { Acks: Acks.All, Idempotence: true })
            throw new ConnectException("exactly-once needs a producer with acks=all and enable.idempotence=true");
        client = job.Worker.Connect(job.Settings.Clients.Client(ClientSettings.Producer, $"connector-producer-{job.Id.ToKey()}"));
        Producer = new Producer(client, options);
    }

    /// <summary>Gets or sets what takes the delivery of each record, and then answers for its failure; null for the writer itself.</summary>
    public Action<Delivery>? Sent { get; set; }

    protected JobRunner Job { get; }

    protected Producer Producer { get; }

    /// <summary>Returns whether the task may start. Offsets that are read afterwards are final.</summary>
    public virtual Task<bool> StartAsync() => Task.FromResult(true);

    /// <summary>Copies a record into the producer's buffer.</summary>
    public abstract ValueTask SendAsync(in ProducerRecord record);

    /// <summary>Waits until all records were delivered or have failed. It may throw one of the failures.</summary>
    public Task FlushAsync() => Producer.FlushAsync(Job.Abandoning);

    /// <summary>Throws if a record has failed.</summary>
    public abstract Task CheckAsync();

    /// <summary>Stores offsets, if Kafka has all records that were sent.</summary>
    public abstract Task CommitAsync((OffsetKey Key, byte[]? Value)[] changes);

    /// <summary>Takes back the records since the last commit, if the guarantee allows that.</summary>
    public virtual Task AbortAsync() => Task.CompletedTask;

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await Producer.DropAsync();
        await client.DisposeAsync();
    }
}

/// <summary>Writes each record at least once: an offset is stored after all records before it were acknowledged.</summary>
internal sealed class AtLeastOnceWriter(JobRunner job, SourceOffsets offsets, ErrorPolicy errors)
    : SourceWriter(job, new ProducerOptions { ThrowOnUnobservedFailures = !errors.IsTolerant })
{
    private static readonly Stage Producing = new("KAFKA_PRODUCE", nameof(Producer));

    // Only if errors are tolerated: then each failure counts by its cause (KIP-779).
    private readonly List<Delivery> deliveries = [];

    // The producer reports a failure once, but no later offset may be stored either.
    private bool hasGap;

    /// <inheritdoc/>
    public override ValueTask SendAsync(in ProducerRecord record)
    {
        ValueTask<Delivery> appending = Producer.EnqueueAsync(record, Job.Abandoning);
        if (!appending.IsCompletedSuccessfully)
            return WaitAsync(appending, record.Topic);
        Keep(appending.Result);
        return default;
    }

    /// <inheritdoc/>
    public override async Task CheckAsync()
    {
        if (hasGap)
            throw new RetriableException("an earlier record was not delivered");
        hasGap = true;
        await Producer.FlushAsync(Job.Abandoning);
        foreach (Delivery delivery in deliveries)
        {
            try
            {
                await delivery;
            }
            // For other faults of one record, such as a missing key or a wrong timestamp, the broker refuses its whole batch.
            catch (KafkaException e) when (e.Code is ErrorCode.MessageTooLarge or ErrorCode.InvalidTopicException)
            {
                errors.Tolerate(Producing, $"a record for {delivery.Partition}", e);
            }
        }

        deliveries.Clear();
        hasGap = false;
    }

    /// <inheritdoc/>
    public override async Task CommitAsync((OffsetKey Key, byte[]? Value)[] changes)
    {
        await CheckAsync();
        await offsets.WriteAsync(changes, Job.Abandoning);
    }

    private void Keep(Delivery delivery)
    {
        if (Sent is { } sent)
            sent(delivery);
        else if (errors.IsTolerant)
            deliveries.Add(delivery);
    }

    private async ValueTask WaitAsync(ValueTask<Delivery> appending, string topic)
    {
        try
        {
            Keep(await appending);
        }
        catch (KafkaException e) when (JobRunner.IsFaultOfRecord(e))
        {
            errors.Tolerate(Producing, $"a record for the topic '{topic}'", e);
        }
    }
}

/// <summary>Writes records and their offsets in one transaction (KIP-618).</summary>
/// <param name="job">The task.</param>
/// <param name="offsets">Its offsets.</param>
/// <param name="interval">How long it keeps a transaction open on purpose.</param>
internal sealed class ExactlyOnceWriter(JobRunner job, SourceOffsets offsets, TimeSpan interval)
    : SourceWriter(
        job,
        new ProducerOptions
        {
            TransactionalId = job.Worker.TransactionalIdOf(job.Id),
            TransactionTimeout = interval + TimeSpan.FromMinutes(1),
        }
    )
{
    private Transaction? open;

    /// <summary>Takes the transactional id, unless other tasks have replaced this one. Their owner may have fenced it before it had the id.</summary>
    public override async Task<bool> StartAsync()
    {
        if (!await IsCurrentAsync())
            return false;
        await (await Producer.BeginTransactionAsync(cancellation: Job.Stopping)).DisposeAsync();
        return await IsCurrentAsync();
    }

    /// <inheritdoc/>
    public override ValueTask SendAsync(in ProducerRecord record)
    {
        if (open is null)
            return BeginAndSendAsync(record);
        ValueTask<Delivery> appending = open.EnqueueAsync(record, Job.Abandoning);
        if (!appending.IsCompletedSuccessfully)
            return WaitAsync(appending);
        Sent?.Invoke(appending.Result);
        return default;
    }

    /// <summary>Does nothing: the next record or the commit throws if a record has failed.</summary>
    public override Task CheckAsync() => Task.CompletedTask;

    /// <inheritdoc/>
    public override async Task CommitAsync((OffsetKey Key, byte[]? Value)[] changes)
    {
        Job.Abandoning.ThrowIfCancellationRequested();
        foreach (ProducerRecord record in offsets.RecordsOf(changes))
            await SendAsync(record);
        if (open is not null)
            await open.CommitAsync(Job.Abandoning);
        open = null;
        await offsets.CopyAsync(changes, Job.Abandoning);
    }

    /// <inheritdoc/>
    public override Task AbortAsync() => Interlocked.Exchange(ref open, null)?.AbortAsync() ?? Task.CompletedTask;

    private async Task<bool> IsCurrentAsync() =>
        (await Job.Worker.Configs.ReadAsync(Job.Stopping)).Find(Job.Id.Connector)?.TasksRevision == Job.Entry.TasksRevision;

    private async ValueTask WaitAsync(ValueTask<Delivery> appending)
    {
        Delivery delivery = await appending;
        Sent?.Invoke(delivery);
    }

    private async ValueTask BeginAndSendAsync(ProducerRecord record)
    {
        open = await Producer.BeginTransactionAsync(cancellation: Job.Abandoning);
        await SendAsync(record);
    }
}
