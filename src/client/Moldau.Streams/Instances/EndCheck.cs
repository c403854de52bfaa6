using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Streams.Contract;

namespace Moldau.Streams.Instances;

/// <summary>
/// Looks up the ends of the partitions of tasks that merge several topics by time, before they pass one that seems to be empty. Its leader may be
/// slower than the others, or away, and a transaction may be open in it. On a backlog one answer covers all records. Used by one thread.
/// </summary>
internal sealed class EndCheck(ThreadParts thread, CancellationToken ending)
{
    // Bounds the requests while records trickle in.
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(10);

    private readonly InstanceContext context = thread.Session.Context;
    private Dictionary<TopicPartition, long> known = [];
    private volatile Dictionary<TopicPartition, long>? ends;
    private volatile bool isRunning;
    private long askedAt;
    private long asOfMs;

    /// <summary>Passes an answer to the tasks.</summary>
    public void Confirm(List<ActiveTask> tasks)
    {
        if (ends is not { } found)
            return;
        foreach (ActiveTask task in tasks.Where(task => task.Partitions.All(found.ContainsKey)))
        {
            foreach (TopicPartition partition in task.Partitions)
                task.Core!.ConfirmEnd(partition, new PartitionEnd(known[partition], found[partition], asOfMs));
        }

        (ends, isRunning) = (null, false);
    }

    /// <summary>Asks for the tasks that wait, unless a request is under way.</summary>
    public void Begin(List<ActiveTask> tasks)
    {
        if (isRunning || !tasks.Exists(static task => task.Core!.AwaitsEnds))
            return;
        known = tasks
            .Where(static task => task.Core!.AwaitsEnds)
            .SelectMany(static task => task.Partitions)
            .ToDictionary(static each => each, each => Math.Max(thread.Consumer.Position(each) ?? 0, thread.Consumer.EndOffset(each) ?? 0));
        isRunning = true;
        TopicPartition[] partitions = [.. known.Keys];
        _ = context.Scheduler.Start("streams ends", () => RunAsync(partitions));
    }

    private async Task RunAsync(TopicPartition[] partitions)
    {
        TimeSpan wait = Pause - context.Time.GetElapsedTime(askedAt);
        for (; wait <= TimeSpan.Zero || await context.Scheduler.PauseAsync(wait, ending); wait = InstanceContext.RetryPause)
        {
            try
            {
                (askedAt, asOfMs) = (context.Time.GetTimestamp(), context.WallTimeMs);
                ends = await LogOffsets.FindAsync(context.Client, partitions, OffsetSpec.Latest, IsolationLevel.ReadUncommitted, ending);
                context.Problems.Clear(this);
                thread.Wake();
                return;
            }
            catch (KafkaException e)
            {
                context.Problems.Raise(this, $"a join waits for the end of one of its topics: {e.Message}");
            }
            catch (Exception) when (ending.IsCancellationRequested)
            {
                break;
            }
        }

        context.Problems.Clear(this, isSolved: false);
    }
}
