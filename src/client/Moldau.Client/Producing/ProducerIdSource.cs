using Moldau.Client.Clusters;
using Moldau.Client.Connections;
using Moldau.Client.Waiting;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;

namespace Moldau.Client.Producing;

/// <summary>Obtains producer ids for the sequence numbers of partitions (InitProducerId). Used by the sender's loop only.</summary>
internal sealed class ProducerIdSource(
    Cluster cluster,
    Accumulator accumulator,
    BatchCompleter outcomes,
    ProducerOptions options,
    Signal work
) : IBatchNumbering
{
    private readonly BackgroundTask request = new(cluster.Scheduler, work);
    private ProducerIdentity current = ProducerIdentity.None;
    private volatile KafkaException? lastFailure;
    private bool isMissing;

    /// <inheritdoc/>
    public KafkaException? LastFailure => lastFailure;

    /// <inheritdoc/>
    public KafkaException? Refusal => null;

    /// <inheritdoc/>
    public bool TryIdentify(PartitionQueue queue)
    {
        if (queue.TryIdentify(current))
            return true;
        isMissing = true;
        return false;
    }

    /// <inheritdoc/>
    public void RequestIfMissing(CancellationToken cancellation)
    {
        if (!isMissing || request.IsRunning)
            return;
        isMissing = false;
        request.Start("producer id", () => RequestAsync(cancellation));
    }

    /// <inheritdoc/>
    public short VersionFor(KafkaConnection connection, short highest) => connection.VersionOf(ApiKey.Produce, highest);

    private async Task RequestAsync(CancellationToken cancellation)
    {
        try
        {
            int attempts = 0;
            ProducerIdentity given = await cluster.Retries.RunAsync(
                "producer id",
                options.DeliveryTimeout,
                token => SendRequestAsync(isRepeated: attempts++ > 0, token),
                cancellation
            );
            lock (accumulator.Gate)
            {
                current = given;
                foreach (PartitionQueue queue in accumulator.Queues.Where(each => each.LastFailure == lastFailure))
                    queue.LastFailure = null;
            }

            lastFailure = null;
        }
        catch (OperationCanceledException)
        {
            // The producer is closed.
        }
        catch (KafkaException e)
        {
            lastFailure = e;
            // After a retriable error the batches wait for the next attempt, until their delivery timeout.
            if (!e.IsRetriable)
                FailUnidentified(e);
        }
    }

    private async Task<ProducerIdentity> SendRequestAsync(bool isRepeated, CancellationToken cancellation)
    {
        KafkaConnection connection = await cluster.AnyAsync(isRepeated, cancellation);
        var request = new InitProducerIdRequest { TransactionalId = null, TransactionTimeoutMs = int.MaxValue };
        InitProducerIdResponse response = await connection.SendAsync(request, cancellation: cancellation);
        var error = (ErrorCode)response.ErrorCode;
        if (error == ErrorCode.None)
            return new ProducerIdentity(response.ProducerId, response.ProducerEpoch);
        // The response has no field for a message.
        string? explanation =
            error == ErrorCode.CoordinatorLoadInProgress
                ? "the broker has no memory for another producer, or no producer ids from the controller yet; see its log"
                : null;
        KafkaException refusal = KafkaException.Of(error, "id for the idempotent producer", ApiKey.InitProducerId, explanation);
        RecordRefusal(refusal);
        throw refusal;
    }

    // The retries last for the delivery timeout. Batches that fail earlier need the cause too.
    private void RecordRefusal(KafkaException refusal)
    {
        lastFailure = refusal;
        lock (accumulator.Gate)
        {
            foreach (PartitionQueue queue in accumulator.Queues)
            {
                if (queue.Head is not null && !queue.TryIdentify(current))
                    queue.LastFailure = refusal;
            }
        }
    }

    private void FailUnidentified(KafkaException reason)
    {
        List<ProducerBatch> failed = [];
        lock (accumulator.Gate)
        {
            foreach (PartitionQueue queue in accumulator.Queues)
            {
                while (queue.Head is { } head && !queue.TryIdentify(current))
                {
                    queue.RemoveFailed(head);
                    failed.Add(head);
                }
            }
        }

        foreach (ProducerBatch batch in failed)
            outcomes.GiveUp(batch, reason);
    }
}
