using Microsoft.Extensions.Logging;
using Moldau.Client.Consuming;
using Moldau.Client.Waiting;
using Moldau.Protocol;

namespace Moldau.Client.Hosting.Workers;

/// <summary>
/// Decides what happens at records that are damaged in the log. For the time of the retries the worker reads them again, because another leader
/// may have an undamaged copy. Then it skips them and writes a dead letter with their place, or stops if there is no topic for that. Used by the
/// loop that polls, except for <see cref="PauseReason"/>.
/// </summary>
internal sealed class DamagedRecords(WorkerSettings settings, FailedRecords failed, Consumer consumer, ILogger logger, TimeProvider time)
{
    /// <summary>The time between two attempts to write a dead letter, in which the other partitions are polled.</summary>
    private static readonly TimeSpan WriteInterval = TimeSpan.FromSeconds(5);

    private readonly Dictionary<TopicPartition, (long Offset, long Since)> found = [];
    private readonly LogThrottle throttle = new(time);
    private volatile Unwritten? unwritten;

    /// <summary>Gets why the dead letter for damaged records cannot be written at the moment; null if none waits. Thread-safe.</summary>
    public string? PauseReason => unwritten?.Reason;

    /// <summary>Handles the exception of a poll.</summary>
    /// <exception cref="WorkerStoppedException">The records are still damaged, and there is no topic for dead letters.</exception>
    /// <exception cref="KafkaException">The topic refuses the dead letter.</exception>
    public async Task HandleAsync(CorruptRecordsException damage, CancellationToken cancellation)
    {
        TopicPartition partition = damage.Partition;
        if (!found.TryGetValue(partition, out (long Offset, long Since) first) || first.Offset != damage.Offset)
        {
            found[partition] = first = (damage.Offset, time.GetTimestamp());
            logger.RecordsDamaged(partition, damage.Offset, damage.Message);
        }

        if (time.GetElapsedTime(first.Since) < settings.Retries * settings.RetryDelay)
            return;
        if (unwritten is { } last && time.GetElapsedTime(last.TriedAt) < WriteInterval)
            return;
        try
        {
            if (!await failed.WriteAsync(damage, cancellation))
                throw new WorkerStoppedException(settings.Group, partition, damage.Offset, damage);
        }
        catch (KafkaException e) when (e.IsRetriable)
        {
            Pause(damage, e);
            return;
        }

        consumer.Seek(partition, damage.NextOffset);
        found.Remove(partition);
        logger.RecordsSkipped(partition, damage.Offset, damage.NextOffset, settings.DeadLetterTopic!);
    }

    /// <summary>Ends the pause if the records were skipped, were read from an undamaged copy, or belong to another worker.</summary>
    public void EndPauseIfPassed()
    {
        if (
            unwritten is not { } last
            || (consumer.Assignment.Contains(last.Partition) && consumer.Position(last.Partition) == last.Position)
        )
            return;
        unwritten = null;
        throttle.Reset();
        logger.WorkerResumed(settings.Group, settings.Topic, time.GetElapsedTime(last.Since));
    }

    private void Pause(CorruptRecordsException damage, KafkaException failure)
    {
        long now = time.GetTimestamp();
        string reason = $"the dead letter for damaged records cannot be written: {failure.Message}";
        unwritten = new Unwritten(damage.Partition, consumer.Position(damage.Partition), reason, unwritten?.Since ?? now, now);
        if (throttle.ShouldLog())
            logger.WorkerPaused(failure, settings.Group, damage.Partition, damage.Offset, WriteInterval, reason);
    }

    private sealed record Unwritten(TopicPartition Partition, long? Position, string Reason, long Since, long TriedAt);
}
