using Microsoft.Extensions.Logging;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Protocol;

namespace Moldau.Client.Hosting.Workers;

/// <summary>
/// Ends the work on partitions that move to another worker: waits for their records, and commits them, before the other one begins. The
/// worker goes on polling the other partitions meanwhile.
/// </summary>
/// <param name="settings">The settings of the worker.</param>
/// <param name="dispatcher">The records of the worker.</param>
/// <param name="consumer">The consumer, whose polls call the listener.</param>
/// <param name="logger">The logger.</param>
/// <param name="time">The client's clock, because the group and the host wait in real time.</param>
/// <param name="hurry">Is cancelled when the host does not wait any longer.</param>
internal sealed class RebalanceDrain(
    WorkerSettings settings,
    WorkDispatcher dispatcher,
    Consumer consumer,
    ILogger logger,
    TimeProvider time,
    CancellationToken hurry
) : IDrainingListener
{
    /// <summary>How long to wait for handlers after their cancellation, which most of them notice at once.</summary>
    private static readonly TimeSpan CancelledTime = TimeSpan.FromSeconds(2);

    private Drain? current;

    public ValueTask AssignedAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken cancellation)
    {
        dispatcher.Assign(partitions);
        settings.Guard?.Offsets.Assigned(partitions, dispatcher.Offsets.FirstOpen);
        return ValueTask.CompletedTask;
    }

    public bool TryDrain(IReadOnlyList<TopicPartition> partitions)
    {
        if (current is null || current.Partitions != partitions)
            _ = DrainAsync(current = new Drain(partitions));
        return current.HasEnded;
    }

    public async ValueTask RevokedAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken cancellation)
    {
        IReadOnlyList<WorkPartition<ConsumedRecord>> removed = dispatcher.Close(partitions, removes: true);
        // A consumer that closes gives up all partitions without a drain before.
        if (current?.Partitions != partitions)
            await EndAsync(removed, cancellation);
        List<CommittedOffset> offsets = dispatcher.Offsets.Uncommitted(removed, consumer.Position);
        if (settings.Guard?.Offsets is { } guard)
        {
            offsets = await guard.MarkAsync(offsets, consumer.Start!, cancellation);
            guard.Removed(partitions);
        }

        logger.PartitionsRevoked(settings.Group, string.Join(", ", partitions), string.Join(", ", offsets.Select(Name)));
        if (offsets.Count == 0)
            return;
        try
        {
            await consumer.CommitAsync(offsets, cancellation);
        }
        catch (Exception e) when (e is KafkaException or OperationCanceledException)
        {
            logger.CommitFailed(settings.Group, e.Message);
        }
    }

    public async ValueTask LostAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken cancellation)
    {
        // Another worker may have begun already. This one waits only so that it does not handle a record twice at the same time, if it gets
        // the partition again.
        IReadOnlyList<WorkPartition<ConsumedRecord>> removed = dispatcher.Close(partitions, removes: true);
        dispatcher.Cancel(removed);
        await EndAsync(removed, cancellation);
        settings.Guard?.Offsets.Removed(partitions);
    }

    private static string Name(CommittedOffset offset) => $"{offset.Partition}: {offset.Offset}";

    private async Task DrainAsync(Drain drain)
    {
        try
        {
            await EndAsync(dispatcher.Close(drain.Partitions, removes: false), CancellationToken.None);
        }
        finally
        {
            drain.HasEnded = true;
            consumer.Wake();
        }
    }

    private async Task EndAsync(IReadOnlyList<WorkPartition<ConsumedRecord>> removed, CancellationToken cancellation)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(hurry, cancellation);
        if (await TryWaitAsync(removed, settings.DrainTime, either.Token))
            return;
        logger.DrainTimedOut(settings.Group, settings.DrainTime);
        dispatcher.Cancel(removed);
        // Otherwise the next owner would begin while they clean up, and repeat the records of those that still succeed.
        await TryWaitAsync(removed, CancelledTime, cancellation);
    }

    private async Task<bool> TryWaitAsync(
        IReadOnlyList<WorkPartition<ConsumedRecord>> removed,
        TimeSpan limit,
        CancellationToken cancellation
    )
    {
        using var over = new CancellationTokenSource(limit, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(over.Token, cancellation);
        try
        {
            await dispatcher.WaitForEndAsync(removed, either.Token);
            return true;
        }
        catch (OperationCanceledException)
        {
            return false;
        }
    }

    private sealed class Drain(IReadOnlyList<TopicPartition> partitions)
    {
        private volatile bool hasEnded;

        public IReadOnlyList<TopicPartition> Partitions => partitions;

        public bool HasEnded
        {
            get => hasEnded;
            set => hasEnded = value;
        }
    }
}
