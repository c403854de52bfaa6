using Moldau.Client;
using Moldau.Client.Producing;
using Moldau.Output;
using Moldau.Protocol;

namespace Moldau.Commands.Records;

/// <summary>Warns with the cause when a producer retries without progress, which can last for its delivery timeout. Thread-safe.</summary>
internal sealed class RetryWatch(Producer producer)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    private readonly Lock gate = new();

    // The number of completed batches at the last check; null if nothing was being retried.
    private long? retriedAt;
    private ErrorCode? reported;

    /// <summary>Starts the checks, which end when the timer is disposed.</summary>
    public ITimer Start(TimeProvider time) => time.CreateTimer(_ => Check(), null, Interval, Interval);

    private void Check()
    {
        lock (gate)
        {
            KafkaException? cause = producer.RetriedFailure;
            long? before = retriedAt;
            retriedAt = cause is null ? null : producer.CompletedBatches;
            if (cause is null || retriedAt != before)
            {
                reported = null;
                return;
            }

            if (cause.Code != reported)
                Terminal.Warning($"records are not being delivered; retrying: {cause.Message}");
            reported = cause.Code;
        }
    }
}
