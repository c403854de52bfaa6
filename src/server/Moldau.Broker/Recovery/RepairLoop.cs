using System.Collections.Concurrent;
using Moldau.Broker.Recovery.Sources;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Broker.Recovery;

/// <summary>Runs repairs one at a time with sources of their own, and between them the operator's orders to accept gaps. Thread-safe.</summary>
internal abstract class RepairLoop(string name, RepairSources sources, IScheduler scheduler, MemoryBudget memory)
    : BackgroundLoop(scheduler, name, memory)
{
    private readonly Lock gate = new();
    private readonly ConcurrentQueue<Acceptance> acceptances = new();

    protected RepairSources Sources => sources;

    protected long NowMs => Scheduler.Time.MonotonicMs;

    /// <summary>
    /// Asks all sources once more for the damaged records of a partition, and gives up those within a gap that none has. Cancelled if the
    /// node stops.
    /// </summary>
    public virtual Task AcceptAsync(TopicPartition partition, AcceptedGap gap)
    {
        var acceptance = new Acceptance(partition, gap, new(TaskCreationOptions.RunContinuationsAsynchronously));
        lock (gate)
        {
            if (IsStopped)
                return Task.FromCanceled(new CancellationToken(canceled: true));
            acceptances.Enqueue(acceptance);
        }

        Wake();
        return acceptance.Done.Task;
    }

    /// <summary>Begins nothing more, and ends the reads from other brokers. Completes when the loop has ended.</summary>
    public override async Task StopAsync()
    {
        Task ended = base.StopAsync();
        await sources.CloseAsync();
        await ended;
        lock (gate)
        {
            while (acceptances.TryDequeue(out Acceptance? left))
                left.Done.TrySetCanceled(Stopping);
        }
    }

    /// <summary>Carries out the orders that wait. One that is interrupted stays the next.</summary>
    protected async Task AcceptAllAsync(Func<TopicPartition, AcceptedGap, Task> attempt)
    {
        while (acceptances.TryPeek(out Acceptance? next))
        {
            await attempt(next.Partition, next.Gap);
            next.Done.SetResult();
            acceptances.TryDequeue(out _);
        }
    }

    private sealed record Acceptance(TopicPartition Partition, AcceptedGap Gap, TaskCompletionSource Done);
}
