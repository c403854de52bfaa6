using System.Diagnostics;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Streams.Instances;

internal enum CommitOutcome
{
    /// <summary>There was nothing to commit.</summary>
    Nothing,
    Committed,

    /// <summary>Calls are running. The thread polls and completes them, processes no records, and tries again.</summary>
    AwaitsCalls,
}

/// <summary>
/// Commits all running tasks of a thread together. They share a transaction, so a commit of some would publish output of the others without
/// their offsets.
/// </summary>
internal sealed class ThreadCommit(ThreadParts thread, TaskSet tasks, ThreadOutput output, TopicPurge purge, Signal work)
{
    private readonly InstanceContext context = thread.Session.Context;
    private long committedAt = thread.Session.Context.Time.GetTimestamp();
    private long? beganAt;

    /// <summary>Gets the time until the next commit, if there is anything to commit.</summary>
    public TimeSpan DueIn => context.Options.CommitInterval - context.Time.GetElapsedTime(committedAt);

    /// <summary>Gets whether a commit has begun, and waits for calls.</summary>
    public bool IsWaiting => beganAt is not null;

    /// <summary>Commits. After an exception the tasks must be dropped: their stores are those of the last commit that is known.</summary>
    /// <param name="patience">How long it waits for calls, without a poll. It does not wait for paused ones.</param>
    /// <param name="abandon">Gives up.</param>
    public async Task<CommitOutcome> RunAsync(TimeSpan patience, CancellationToken abandon)
    {
        long began = beganAt ??= context.Time.GetTimestamp();
        if (!await TryFlushTasksAsync(patience, abandon))
            return CommitOutcome.AwaitsCalls;
        beganAt = null;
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
            task.Committed(purge);
        committedAt = context.Time.GetTimestamp();
        return changed.Count > 0 ? CommitOutcome.Committed : CommitOutcome.Nothing;
    }

    /// <summary>Forgets a commit that waits, after the tasks were dropped.</summary>
    public void Cancel() => beganAt = null;

    // Only the brokers know their limit for the metadata.
    private async Task CommitAsync(List<CommittedOffset> offsets, CancellationToken abandon)
    {
        try
        {
            if (thread.Session.Topics.ByName.ContainsKey(context.Checkpoints.Name))
            {
                foreach (CommittedOffset offset in offsets)
                    thread.Outbox.Add(context.Checkpoints.RecordOf(offset, thread.Session.Topics.ByName[offset.Partition.Topic].Id), null);
                await (output.IsTransactional ? output.SendAsync(abandon).AsTask() : output.FlushAsync(abandon));
            }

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

    private async Task<bool> TryFlushTasksAsync(TimeSpan patience, CancellationToken abandon)
    {
        for (long began = context.Time.GetTimestamp(); !tasks.TryFlush(); )
        {
            abandon.ThrowIfCancellationRequested();
            if (!tasks.HasRunningCalls)
            {
                if (thread.Outbox.Bytes > context.Memory.Uncommitted)
                    await output.SendAsync(abandon);
            }
            else if (tasks.HasPausedCalls || context.Time.GetElapsedTime(began) >= patience)
            {
                return false;
            }
            else if (!tasks.CompleteCalls())
            {
                await work.WaitAsync(InstanceContext.RetryPause);
            }
        }

        return true;
    }
}
