using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Client.Waiting;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Streams.Contract;

namespace Moldau.Streams.Instances;

/// <summary>
/// Looks up in the background how far the other tasks of the application are, while a watermark of the thread waits for them. Used by one
/// thread.
/// </summary>
internal sealed class ProgressCheck(ThreadParts thread, CancellationToken ending)
{
    // The pause doubles while nothing changes.
    private static readonly TimeSpan PauseMin = TimeSpan.FromMilliseconds(50),
        PauseMax = TimeSpan.FromMilliseconds(800);

    private readonly InstanceContext context = thread.Session.Context;
    private readonly UpstreamProgress progress = new(
        thread.Session.Context.Topology,
        thread.Session.Topics.Layout,
        thread.Session.Context.Topology.IdlePartitionMs
    );
    private readonly LogThrottle log = new(thread.Session.Context.Time);
    private volatile Answer? answer;
    private volatile bool isRunning;
    private TimeSpan pause = PauseMin;
    private long lastOffsets;

    /// <summary>Passes an answer to the tasks, and asks again if one of them still waits.</summary>
    public void Review(List<ActiveTask> tasks)
    {
        if (isRunning && answer is null)
            return;
        if (answer is { } found)
        {
            answer = null;
            progress.Update(found.Offsets, found.Ends, context.Time.GetUtcNow().ToUnixTimeMilliseconds());
            if (progress.AwaitedInputs.Count > 0 && log.ShouldLog())
                context.Logger.InputAwaited(context.ApplicationId, progress.AwaitedInputs.First());
            foreach (ActiveTask task in tasks)
                task.Core!.Follow(progress);
        }

        if (isRunning || !tasks.Exists(static task => task.Core!.AwaitsProgress))
            return;
        isRunning = true;
        _ = context.Scheduler.Start("streams progress", RunAsync);
    }

    private async Task RunAsync()
    {
        try
        {
            answer = await AskAsync();
            context.Problems.Clear(this);
            thread.Wake();
        }
        catch (KafkaException e)
        {
            context.Problems.Raise(this, $"windows and timers wait for the progress of the other tasks: {e.Message}");
            pause = PauseMax;
        }
        catch (Exception) when (ending.IsCancellationRequested)
        {
            // The pause below ends at once.
        }

        if (!await context.Scheduler.PauseAsync(pause, ending))
            context.Problems.Clear(this, isSolved: false);
        isRunning = false;
        thread.Wake();
    }

    private async Task<Answer?> AskAsync()
    {
        IReadOnlyList<TaskOffset> offsets = await CommittedState.ReadOffsetsAsync(context, progress.Partitions, isStable: false, ending);
        long sum = offsets.Sum(static offset => offset.Offset);
        (pause, lastOffsets) = (sum != lastOffsets ? PauseMin : TimeSpan.FromTicks(Math.Min(2 * pause.Ticks, PauseMax.Ticks)), sum);
        Dictionary<TopicPartition, long> ends = await LogOffsets.FindAsync(
            context.Client,
            progress.Partitions,
            OffsetSpec.Latest,
            IsolationLevel.ReadUncommitted,
            ending
        );

        // A new partition may have records that no task reads yet.
        IReadOnlyList<TopicMetadata> topics = await context.Client.Admin.Topics.DescribeAsync(
            [.. progress.Partitions.Select(static each => each.Topic).Distinct()],
            ending
        );
        return thread.Session.RenewIfGrown(topics) ? null : new Answer(offsets, ends);
    }

    private sealed record Answer(IReadOnlyList<TaskOffset> Offsets, Dictionary<TopicPartition, long> Ends);
}
