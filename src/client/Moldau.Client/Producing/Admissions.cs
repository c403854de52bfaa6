using Moldau.Client.Telemetry;
using Moldau.Protocol;

namespace Moldau.Client.Producing;

/// <summary>
/// Follows the calls of a producer whose records are not in the buffer yet, because they wait for a schema, metadata or memory. Flushes,
/// commits and the disposal wait for these calls, and report their failures. Thread-safe.
/// </summary>
/// <param name="tags">The attributes of the metric of failed records.</param>
/// <param name="log">The log of failed records.</param>
/// <param name="unobserved">Counts the failures that nobody awaits; null if they are not reported.</param>
internal sealed class Admissions(ClientTags tags, DeliveryFailureLog log, UnobservedFailures? unobserved)
{
    private readonly Lock gate = new();
    private readonly LinkedList<WaitingCall> open = [];
    private long heldBytes;

    /// <summary>Follows a call that has not succeeded yet.</summary>
    public AdmittedCall Add(string topic, ValueTask<Delivery> appending)
    {
        var call = new AdmittedCall();
        call.Appending = FollowAsync(call, topic, appending);
        return call;
    }

    /// <inheritdoc cref="ProducerTelemetry.CountUnsent"/>
    public void CountUnsent(string? topic, Exception failure) => ProducerTelemetry.CountUnsent(tags, topic, failure);

    /// <summary>Returns tasks that end when the records of the calls of this moment are in the buffer, or have failed.</summary>
    public List<Task> Open()
    {
        lock (gate)
            return [.. open.Select(static call => call.Ended.Task)];
    }

    /// <summary>Reports the calls that have not ended as failed, and stops following them. Their records can no longer be appended.</summary>
    public void AbandonOpen()
    {
        WaitingCall[] stuck;
        lock (gate)
            stuck = [.. open];
        foreach (WaitingCall each in stuck)
        {
            const string reason =
                "the producer was closed while an interceptor, partitioner or listener of the application held the record";
            Report(each.Call, each.Topic, new KafkaException(ErrorCode.OperationNotAttempted, reason));
            each.Ended.TrySetResult();
        }
    }

    /// <summary>Counts the copy of a waiting record, until the result is disposed.</summary>
    /// <exception cref="KafkaException">The waiting records have more than <see cref="Limits.WaitingBytes"/>.</exception>
    public HeldBytes Hold(long bytes)
    {
        if (Interlocked.Add(ref heldBytes, bytes) - bytes <= Limits.WaitingBytes)
            return new HeldBytes(this, bytes);
        Interlocked.Add(ref heldBytes, -bytes);
        throw new KafkaException(
            ErrorCode.ThrottlingQuotaExceeded,
            $"more than {Limits.WaitingBytes} bytes of records are already waiting to get into the buffer: await EnqueueAsync before the next call"
        );
    }

    private async Task<Delivery> FollowAsync(AdmittedCall call, string topic, ValueTask<Delivery> appending)
    {
        LinkedListNode<WaitingCall> node;
        lock (gate)
            node = open.AddLast(new WaitingCall(call, topic, new(TaskCreationOptions.RunContinuationsAsynchronously)));
        try
        {
            Delivery delivery = await appending;
            call.Succeed(delivery);
            return delivery;
        }
        catch (Exception e)
        {
            CountUnsent(topic, e);
            if (e is not OperationCanceledException)
                Report(call, topic, e as KafkaException ?? new KafkaException(ErrorCode.OperationNotAttempted, e.Message, e));
            throw;
        }
        finally
        {
            lock (gate)
                open.Remove(node);
            node.Value.Ended.TrySetResult();
        }
    }

    private void Report(AdmittedCall call, string topic, KafkaException reason)
    {
        if (unobserved is not null)
            call.Fail(reason, unobserved);
        log.Add($"topic '{topic}'", 1, reason);
    }

    private readonly record struct WaitingCall(AdmittedCall Call, string Topic, TaskCompletionSource Ended);

    /// <summary>Represents the memory of a waiting record.</summary>
    internal readonly struct HeldBytes(Admissions owner, long bytes) : IDisposable
    {
        public void Dispose() => Interlocked.Add(ref owner.heldBytes, -bytes);
    }
}
