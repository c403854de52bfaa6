using Microsoft.Extensions.Logging;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Producing;
using Moldau.Protocol;
using Moldau.Protocol.Transport;

namespace Moldau.Registry.Hosting;

/// <summary>
/// Keeps a schema registry in the topic <c>_schemas</c>. Any number of nodes may serve it at the same time. One of them writes at a time:
/// to write, a node takes the transactional id, reads what the others have written, and only then decides. A node that has lost the id in
/// the meantime cannot commit, and begins again.
/// </summary>
/// <remarks>Requests are handled one after the other. Used by several threads.</remarks>
/// <param name="client">The client, which the caller disposes afterwards.</param>
/// <param name="timeout">How long a request waits for the cluster.</param>
/// <param name="options">The configuration of the registry.</param>
/// <param name="scheduler">Runs the background work, and has the clock.</param>
/// <param name="logger">The log.</param>
internal sealed class SchemaTopic(KafkaClient client, TimeSpan timeout, RegistryOptions options, IScheduler scheduler, ILogger logger)
    : IAsyncDisposable
{
    /// <summary>The transactional id of all registries. Brokers let no other producer write to the topic.</summary>
    public const string TransactionalId = "moldau-schema-registry";

    private const int ReplicasMax = 3,
        LongestPauseMs = 250;

    private readonly SemaphoreSlim gate = new(1);
    private readonly SchemaLog log = new(client, timeout, options, logger.SchemaRecordIgnored);
    private readonly CancellationTokenSource stopping = new();
    private Task reading = Task.CompletedTask;
    private bool isCreated;
    private Producer? producer;

    /// <summary>Begins to read the topic in the background, if it exists. To call once, before the first request.</summary>
    public void Start() => reading = scheduler.Start("schema registry", ReadAsync);

    /// <summary>Answers a request by the newest state of the topic. When it returns, changes are in the topic.</summary>
    /// <param name="request">The request.</param>
    /// <param name="access">What the sender may do; null: everything.</param>
    /// <param name="cancellation">Stops waiting.</param>
    /// <exception cref="KafkaException">The topic cannot be read or written.</exception>
    public async Task<RegistryResponse> HandleAsync(RegistryRequest request, IRegistryAccess? access, CancellationToken cancellation)
    {
        // While the cluster does not answer, requests would pile up, and be carried out long after their senders have given up.
        if (!await gate.WaitAsync(timeout, cancellation))
            throw new KafkaTimeoutException($"earlier requests have not ended within {timeout.TotalSeconds:0} s");
        try
        {
            await CatchUpAsync(cancellation);
            RegistryResult result = log.Registry.Handle(request, access);
            long begun = scheduler.Time.GetTimestamp();
            while (result.Records.Count > 0)
            {
                try
                {
                    return await WriteAsync(request, access, cancellation);
                }
                catch (KafkaException e) when (HasLostId(e) && scheduler.Time.GetElapsedTime(begun) < timeout)
                {
                    await CloseProducerAsync();
                    // At once, two nodes would take the id from each other again and again.
                    await scheduler.Delay(TimeSpan.FromMilliseconds(RandomPauseMs()), cancellation);
                }
            }

            return result.Response;
        }
        finally
        {
            gate.Release();
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        stopping.Cancel();
        await reading;
        await gate.WaitAsync();
        await CloseProducerAsync();
        await log.CloseAsync();
        gate.Dispose();
        stopping.Dispose();
    }

    private async Task ReadAsync()
    {
        await gate.WaitAsync();
        try
        {
            await log.CatchUpAsync(stopping.Token);
        }
        catch (Exception e) when (e is KafkaException or OperationCanceledException)
        {
            logger.TopicNotRead(e.Message);
        }
        finally
        {
            gate.Release();
        }
    }

    private async Task<RegistryResponse> WriteAsync(RegistryRequest request, IRegistryAccess? access, CancellationToken cancellation)
    {
        if (producer is null)
            await CheckCompactionAsync(cancellation);
        producer ??= new Producer(client, new ProducerOptions { TransactionalId = TransactionalId, Linger = TimeSpan.Zero });
        await using Transaction transaction = await producer.BeginTransactionAsync(cancellation: cancellation);
        // Others may have written until this node got the id, but not since.
        await CatchUpAsync(cancellation);
        RegistryResult result = log.Registry.Handle(request, access);
        if (result.Records.Count == 0)
            return result.Response;
        Delivery last = default;
        foreach (RegistryRecord record in result.Records)
            last = await transaction.EnqueueAsync(
                new ProducerRecord(SchemaLog.Topic, record.Key, record.Value) { Partition = 0 },
                cancellation
            );
        await transaction.CommitAsync(cancellation);
        // The coordinator confirms a commit before readers get its records, and the next request has to find them on every node.
        await log.CatchUpAsync(cancellation, (await last).Offset + 1);
        return result.Response;
    }

    private async Task CatchUpAsync(CancellationToken cancellation)
    {
        long begun = scheduler.Time.GetTimestamp();
        while (true)
        {
            if (!isCreated)
                await CreateAsync(cancellation);
            isCreated = true;
            try
            {
                await log.CatchUpAsync(cancellation);
                return;
            }
            catch (KafkaException e) when (e.Code == ErrorCode.UnknownTopicOrPartition && scheduler.Time.GetElapsedTime(begun) < timeout)
            {
                // Somebody has deleted it, or the broker does not know yet that it was created.
                isCreated = false;
                await scheduler.Delay(TimeSpan.FromMilliseconds(RandomPauseMs()), cancellation);
            }
        }
    }

    private async Task CreateAsync(CancellationToken cancellation)
    {
        int brokers = (await client.Admin.Cluster.DescribeAsync(cancellation)).Brokers.Count;
        TopicCreation created = (
            await client.Admin.Topics.CreateAsync(
                [
                    new NewTopic(SchemaLog.Topic, 1, (short)Math.Min(ReplicasMax, brokers))
                    {
                        Configs = new Dictionary<string, string> { ["cleanup.policy"] = "compact" },
                    },
                ],
                cancellation: cancellation
            )
        )[0];
        if (created.Error != ErrorCode.TopicAlreadyExists)
            created.ThrowIfFailed();
    }

    // Others may have created the topic, for example a client that only asked for it.
    private async Task CheckCompactionAsync(CancellationToken cancellation)
    {
        IReadOnlyList<ConfigEntry> settings;
        try
        {
            settings = await client.Admin.Configs.DescribeAsync(
                new ConfigResource(ConfigResourceType.Topic, SchemaLog.Topic),
                cancellation: cancellation
            );
        }
        catch (KafkaException e) when (e.Code is ErrorCode.TopicAuthorizationFailed or ErrorCode.UnknownTopicOrPartition)
        {
            // The registry's user may not see the settings, or the broker does not know yet that the topic was created.
            return;
        }

        if (settings.Any(static setting => setting is { Name: "cleanup.policy", Value: not "compact" }))
            throw new KafkaException(
                ErrorCode.PolicyViolation,
                $"retention would delete the schemas in the topic '{SchemaLog.Topic}': set cleanup.policy=compact for it"
            );
    }

    private static bool HasLostId(KafkaException failure) => failure is ProducerFencedException or TransactionFailedException;

    private int RandomPauseMs()
    {
        Span<byte> random = stackalloc byte[2];
        scheduler.FillRandom(random);
        return BitConverter.ToUInt16(random) % LongestPauseMs;
    }

    private async Task CloseProducerAsync()
    {
        if (producer is { } former)
            await former.DisposeAsync();
        producer = null;
    }
}
