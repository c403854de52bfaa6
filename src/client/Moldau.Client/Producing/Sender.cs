using Moldau.Client.Clusters;
using Moldau.Client.Connections;
using Moldau.Client.Telemetry.Pushing;
using Moldau.Client.Transactions;
using Moldau.Client.Waiting;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;

namespace Moldau.Client.Producing;

/// <summary>
/// Sends the ready batches of the accumulator in one loop, which never waits for a broker. Requests are sent in the order in which their
/// batches were taken. Responses are handled as they arrive.
/// </summary>
internal sealed class Sender
{
    private readonly Cluster cluster;
    private readonly Accumulator accumulator;
    private readonly ProducerOptions options;
    private readonly int owner;
    private readonly Dictionary<int, ProducerConnection> connections = [];
    private readonly Backoff metadataBackoff;
    private readonly Signal work;
    private readonly BackgroundTask refresh;
    private readonly BatchCompleter outcomes;
    private readonly IBatchNumbering ids;
    private readonly ProducerMeter meter;
    private readonly CancellationTokenSource stopping = new();
    private readonly CancellationTokenRegistration clientClosing;
    private Task running = Task.CompletedTask;

    /// <summary>Initializes the sender of a producer.</summary>
    /// <param name="cluster">The cluster.</param>
    /// <param name="accumulator">The buffer.</param>
    /// <param name="options">The options of the producer.</param>
    /// <param name="requests">Sends the requests of transactions; null for a producer without them.</param>
    public Sender(Cluster cluster, Accumulator accumulator, ProducerOptions options, TransactionRequests? requests)
    {
        this.cluster = cluster;
        this.accumulator = accumulator;
        this.options = options;
        owner = cluster.NextOwner();
        meter = new ProducerMeter(options, cluster.Scheduler.Time);
        cluster.Metrics.Add(owner, meter);
        metadataBackoff = cluster.Retries.NewBackoff();
        work = new Signal(cluster.Scheduler.Time);
        refresh = new BackgroundTask(cluster.Scheduler, work);
        outcomes = new BatchCompleter(cluster, accumulator, options);
        if (requests is null)
        {
            ids = new ProducerIdSource(cluster, accumulator, outcomes, options, work);
        }
        else
        {
            var failures = new TransactionFailures(options, cluster.Scheduler.Time);
            ids = Transaction = new TransactionPartitions(cluster, accumulator, requests, failures, work);
            outcomes.Failing = Transaction.Fail;
        }

        accumulator.Compressed = Wake;
        clientClosing = cluster.Links.Closing.UnsafeRegister(static self => ((Sender)self!).Wake(), this);
    }

    public void Start() => running = cluster.Scheduler.Start("producer", RunSafelyAsync);

    /// <summary>Gets the partitions of the current transaction; null for a producer without transactions.</summary>
    public TransactionPartitions? Transaction { get; }

    /// <summary>Gets the number of batches whose deliveries are completed.</summary>
    public long Completed => outcomes.Completed;

    /// <inheritdoc cref="BatchCompleter.Unobserved"/>
    public UnobservedFailures Unobserved => outcomes.Unobserved;

    /// <inheritdoc cref="BatchCompleter.FailureLog"/>
    public DeliveryFailureLog FailureLog => outcomes.FailureLog;

    /// <summary>Wakes the loop to check for ready batches.</summary>
    public void Wake() => work.Set();

    /// <summary>Stops the loop, fails the remaining batches and closes the connections.</summary>
    public async ValueTask StopAsync()
    {
        stopping.Cancel();
        Wake();
        await running;
        clientClosing.Dispose();
        cluster.Metrics.Remove(owner);
        outcomes.FailAll("producer");
        await cluster.Links.CloseAsync(owner);
        // A response during the first call can have split a batch.
        outcomes.FailAll("producer");
        work.Dispose();
    }

    private async Task RunAsync()
    {
        while (!stopping.IsCancellationRequested && !cluster.Links.Closing.IsCancellationRequested)
        {
            TimeSpan next = outcomes.ExpireOverdue();
            if (ids.Refusal is not null)
                outcomes.DropRefused(ids);
            ClusterSnapshot known = cluster.Snapshot;
            foreach ((ProducerConnection target, KafkaConnection connection, List<ProducerBatch> batches) in TakeReady(known, ref next))
                Send(target, connection, new ProduceExchange(batches), known);
            ids.RequestIfMissing(stopping.Token);
            if (outcomes.NeedsMetadata || cluster.IsStale)
                RefreshMetadata();
            await work.WaitAsync(next);
        }
    }

    private List<(ProducerConnection Target, KafkaConnection Connection, List<ProducerBatch> Batches)> TakeReady(
        ClusterSnapshot known,
        ref TimeSpan next
    )
    {
        List<(ProducerConnection, KafkaConnection, List<ProducerBatch>)> requests = [];
        lock (accumulator.Gate)
        {
            Dictionary<int, List<PartitionQueue>> ready = [];
            foreach (PartitionQueue queue in accumulator.Queues)
            {
                if (queue.Head is null)
                    continue;
                if (options.IsIdempotent && !ids.TryIdentify(queue))
                {
                    queue.LastFailure = ids.LastFailure ?? queue.LastFailure;
                    continue;
                }

                if (queue.Next is not { } batch)
                    continue;
                TimeSpan wait = accumulator.TimeToSend(batch);
                if (wait > TimeSpan.Zero)
                {
                    next = BatchCompleter.Shorter(next, wait);
                    continue;
                }

                if (known.LeaderOf(queue.Partition) is not { } leader)
                {
                    outcomes.NeedsMetadata = true;
                    queue.LastFailure ??= new KafkaException(ErrorCode.LeaderNotAvailable, $"{queue.Partition} has no leader");
                    continue;
                }

                if (!queue.CanSend(leader.Id, IdOf(queue, known), options.IsIdempotent, options.InFlightMax))
                    continue;
                if (!ready.TryGetValue(leader.Id, out List<PartitionQueue>? queues))
                    ready[leader.Id] = queues = [];
                queues.Add(queue);
            }

            foreach ((int broker, List<PartitionQueue> queues) in ready)
                Take(ConnectionTo(known.Broker(broker)!), queues, known, requests);
        }

        return requests;
    }

    // A request contains one batch of each partition, up to ProducerOptions.RequestBytesMax.
    private void Take(
        ProducerConnection target,
        List<PartitionQueue> queues,
        ClusterSnapshot known,
        List<(ProducerConnection, KafkaConnection, List<ProducerBatch>)> requests
    )
    {
        KafkaConnection? connection = target.TryConnect(out KafkaException? failure);
        if (failure is not null)
        {
            outcomes.NeedsMetadata = true;
            foreach (PartitionQueue queue in queues)
                queue.LastFailure = failure;
        }

        if (connection is null)
            return;
        // Batches are sealed for their compression only when they can be sent, because until then they accept further records.
        if (target.InFlight < options.InFlightMax)
            queues.RemoveAll(queue => !accumulator.IsCompressed(queue.Next!));
        int left = 0;
        while (left < queues.Count && target.InFlight < options.InFlightMax)
        {
            List<ProducerBatch> batches = [];
            long bytes = 0;
            for (; left < queues.Count; left++)
            {
                int size = queues[left].Next!.SizeInBytes;
                if (batches.Count > 0 && bytes + size > options.RequestBytesMax)
                    break;
                bytes += size;
                ProducerBatch batch = queues[left].Take(target.Broker.Id, IdOf(queues[left], known), options.IsIdempotent);
                batches.Add(batch);
                if (batch.Attempts == 1)
                    meter.Queueing.Add(cluster.Scheduler.Time.GetElapsedTime(batch.CreatedAt));
                accumulator.EndTurn(queues[left]);
            }

            target.Sent();
            requests.Add((target, connection, batches));
        }
    }

    private static Uuid IdOf(PartitionQueue queue, ClusterSnapshot known) => known.Topic(queue.Partition.Topic)!.Id;

    private void Send(ProducerConnection target, KafkaConnection connection, ProduceExchange exchange, ClusterSnapshot known)
    {
        Task<ProduceResponse?> response;
        try
        {
            short highest = exchange.HasTopicIds(known) ? short.MaxValue : (short)(ProduceExchange.FirstVersionByTopicId - 1);
            short version = ids.VersionFor(connection, highest);
            response = SendAsync(connection, exchange.Request(options, known), version);
        }
        catch (Exception e)
        {
            // For example, the codec does not support the compression level. Only these batches fail.
            response = Task.FromException<ProduceResponse?>(KafkaException.ToCaller(e, "a produce request"));
        }

        _ = cluster.Scheduler.Start("produce answer", () => HandleAsync(target, exchange, known, response));
    }

    private Task<ProduceResponse?> SendAsync(KafkaConnection connection, ProduceRequest request, short version)
    {
        return options.Acks == Acks.None ? PostAsync() : WithResponseAsync(connection.SendAsync(request, options.RequestTimeout, version));

        async Task<ProduceResponse?> PostAsync()
        {
            await connection.PostAsync(request, version);
            return null;
        }

        static async Task<ProduceResponse?> WithResponseAsync(Task<ProduceResponse> response) => await response;
    }

    private async Task HandleAsync(
        ProducerConnection target,
        ProduceExchange exchange,
        ClusterSnapshot known,
        Task<ProduceResponse?> request
    )
    {
        ProduceResponse? response = null;
        KafkaException? failure = null;
        try
        {
            response = await request;
        }
        catch (KafkaException e)
        {
            failure = e;
        }

        target.Completed();
        if (response is not null)
        {
            meter.Throttling.Add(TimeSpan.FromMilliseconds(response.ThrottleTimeMs));
            cluster.Learn(exchange.LeadersOf(response, known));
        }

        foreach (ProducerBatch batch in exchange.Batches)
        {
            if (failure is not null)
                outcomes.HandleResult(batch, failure.Code, -1, -1, failure.Message, failure);
            else if (response is null)
                outcomes.HandleResult(batch, ErrorCode.None, -1, -1, null);
            else if (exchange.ResultOf(batch, response, known) is { } result)
                HandleResult(batch, result);
            else
                outcomes.HandleResult(batch, ErrorCode.UnknownServerError, -1, -1, "the response does not contain the partition");
        }

        Wake();
    }

    private void HandleResult(ProducerBatch batch, ProduceResponse.PartitionProduceResponse result)
    {
        var error = (ErrorCode)result.ErrorCode;
        // A larger batch that is too large is split.
        if (
            error is ErrorCode.InvalidRecord or ErrorCode.InvalidTimestamp
            || (error == ErrorCode.MessageTooLarge && batch.Builder.Count == 1)
        )
            batch.Refusal = new BatchRefusal(result.ErrorMessage is [_, ..] text ? text : error.KafkaName(), ReasonsOf(result));
        if (error != ErrorCode.InvalidRecord || !outcomes.TryFailInvalid(batch, batch.Refusal!.Reasons))
            outcomes.HandleResult(batch, error, result.BaseOffset, result.LogAppendTimeMs, Explain(result));
    }

    private ProducerConnection ConnectionTo(BrokerEndpoint broker)
    {
        if (connections.TryGetValue(broker.Id, out ProducerConnection? target) && target.Broker == broker)
            return target;
        return connections[broker.Id] = new ProducerConnection(broker, cluster, owner, work, stopping.Token);
    }

    private void RefreshMetadata()
    {
        if (refresh.IsRunning)
            return;
        outcomes.NeedsMetadata = false;
        refresh.Start("producer metadata", async () =>
        {
            await cluster.Scheduler.Delay(metadataBackoff.Next());
            KeepTopics();
            try
            {
                await cluster.RefreshAsync(CancellationToken.None);
                metadataBackoff.Reset();
            }
            catch (KafkaException)
            {
                // The loop starts another refresh.
                outcomes.NeedsMetadata = true;
            }
        });
    }

    // The client stops refreshing idle topics, but batches can wait longer than that.
    private void KeepTopics()
    {
        lock (accumulator.Gate)
        {
            foreach (PartitionQueue queue in accumulator.Queues)
            {
                if (!queue.IsEmpty)
                    cluster.AddInterest(queue.Partition.Topic, mayCreate: false, owner: 0);
            }
        }
    }

    private async Task RunSafelyAsync()
    {
        try
        {
            await RunAsync();
        }
        catch (Exception e)
        {
            // A bug in the loop closes the client, so that further calls fail.
            cluster.Fail("producer", e);
        }

        while (!stopping.IsCancellationRequested)
        {
            // The client is closed. A record that was appended in the meantime wakes the loop again.
            outcomes.FailAll("client");
            await work.WaitAsync();
        }
    }

    private static Dictionary<int, string?> ReasonsOf(ProduceResponse.PartitionProduceResponse result)
    {
        Dictionary<int, string?> reasons = [];
        foreach (ProduceResponse.BatchIndexAndErrorMessage record in result.RecordErrors)
            reasons.TryAdd(record.BatchIndex, record.BatchIndexErrorMessage);
        return reasons;
    }

    private static string? Explain(ProduceResponse.PartitionProduceResponse result)
    {
        foreach (ProduceResponse.BatchIndexAndErrorMessage record in result.RecordErrors)
        {
            if (record.BatchIndexErrorMessage is { } text)
                return $"record {record.BatchIndex} of the batch: {text}";
        }

        return result.ErrorMessage;
    }
}
