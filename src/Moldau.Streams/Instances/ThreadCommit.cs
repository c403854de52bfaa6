using System.Diagnostics;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Protocol;
using Moldau.Protocol.Transport;

namespace Moldau.Streams.Instances;

/// <summary>
/// Commits all running tasks of a thread together. They share a transaction, so a commit of some would publish output of the others without
/// their offsets.
/// </summary>
internal sealed class ThreadCommit(ThreadParts thread, TaskSet tasks, ThreadOutput output, RepartitionPurge purge, Signal work)
{
    private static readonly TimeSpan SlowCalls = TimeSpan.FromSeconds(30);

    private readonly InstanceContext context = thread.Session.Context;
    private long committedAt = thread.Session.Context.Time.GetTimestamp();

    /// <summary>Gets the time until the next commit, if there is anything to commit.</summary>
    public TimeSpan DueIn => context.Options.CommitInterval - context.Time.GetElapsedTime(committedAt);

    /// <summary>Commits. After an exception the tasks must be dropped: their stores are those of the last commit that is known.</summary>
    /// <returns>Whether there was anything to commit.</returns>
    public async Task<bool> RunAsync(CancellationToken abandon)
    {
        long began = context.Time.GetTimestamp();
        await FlushTasksAsync(began, abandon);
        List<ActiveTask> changed = tasks.Running.FindAll(static task => task.NeedsCommit);
        List<CommittedOffset> offsets = [];
        if (changed.Count > 0)
        {
            using Activity? activity = StreamsTelemetry.Source.StartActivity($"commit {context.ApplicationId}");
            activity?.SetStatus(ActivityStatusCode.Error);
            await output.FlushAsync(abandon);
            foreach (ActiveTask task in changed)
                offsets.AddRange(await task.TakeOffsetsAsync());
            await CommitAsync(offsets, abandon);
            activity?.SetStatus(ActivityStatusCode.Unset);
            StreamsTelemetry.CommitDuration.Record(context.Time.GetElapsedTime(began).TotalSeconds, context.Tag);
        }

        purge.Committed(offsets);
        foreach (ActiveTask task in tasks.Running)
            task.Committed();
        committedAt = context.Time.GetTimestamp();
        return changed.Count > 0;
    }

    // Only the brokers know their limit. The size depends on the topology alone, so the first commit of a task finds this.
    private async Task CommitAsync(List<CommittedOffset> offsets, CancellationToken abandon)
    {
        try
        {
            await output.CommitAsync(offsets, abandon);
        }
        catch (KafkaException e) when ((e.InnerException as KafkaException ?? e).Code == ErrorCode.OffsetMetadataTooLarge)
        {
            CommittedOffset largest = offsets.MaxBy(static offset => offset.Metadata?.Length)!;
            throw new TopologyException(
                $"the names and clocks of the stores behind '{largest.Partition.Topic}' take {largest.Metadata?.Length} bytes in each committed offset, which the brokers refuse: raise their offset.metadata.max.bytes, or put a Repartition between the stores"
            );
        }
    }

    private async Task FlushTasksAsync(long began, CancellationToken abandon)
    {
        try
        {
            // All tasks in each round, so that the calls which their flushes start run side by side.
            while (tasks.Running.FindAll(static task => !task.Core!.Flush()).Count > 0)
            {
                abandon.ThrowIfCancellationRequested();
                // Slow calls must not keep a transaction open beyond its timeout.
                if (tasks.HasRunningCalls)
                    await CompleteCallsAsync(began);
                else if (thread.Outbox.Bytes > context.Memory.Uncommitted)
                    await output.SendAsync(abandon);
            }
        }
        finally
        {
            context.Problems.Clear(this);
        }
    }

    private async Task CompleteCallsAsync(long began)
    {
        if (context.Time.GetElapsedTime(began) >= SlowCalls)
            context.Problems.Raise(
                this,
                $"a commit waits for calls of {string.Join(", ", thread.Calls.Operators)} for more than {SlowCalls.TotalSeconds} s"
            );
        if (!thread.Calls.CompleteEnded())
            await work.WaitAsync(InstanceContext.RetryPause);
    }
}
