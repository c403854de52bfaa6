using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Protocol;
using Moldau.Streams.Contract;

namespace Moldau.Streams.Instances;

/// <summary>
/// Asks the brokers in the background whether a task that gets no records is idle. Its consumer cannot tell: that keeps the last ends while it
/// is cut off, and sees neither open transactions nor the lag of the tasks that write its topics. Used by the thread of the task.
/// </summary>
/// <remarks>
/// The check follows the records. For each sub-topology before the task, the farthest first, it takes the high watermarks of its sources and
/// waits until they are committed. Then the task has to read up to its own. So it ends also while other partitions stay busy.
/// </remarks>
internal sealed class IdleCheck(TaskId id, ThreadParts thread, CancellationToken dropped)
{
    // A later answer may come from a leader that was suspended, and has been replaced meanwhile.
    private static readonly TimeSpan AnswerMax = TimeSpan.FromSeconds(5),
        Pause = TimeSpan.FromMilliseconds(200);

    private readonly InstanceContext context = thread.Session.Context;
    private Task running = Task.CompletedTask;
    private volatile Answer? answer;

    /// <summary>Begins a check, unless one is under way.</summary>
    public void Begin()
    {
        if (running.IsCompleted && answer is null)
            running = context.Scheduler.Start("streams idle check", RunAsync);
    }

    /// <summary>Passes the outcome to the task, once it has got the records that the brokers had.</summary>
    public void Confirm(IStreamTask task)
    {
        if (answer is not { } found)
            return;
        foreach ((TopicPartition partition, long end) in found.Ends)
        {
            if (!(thread.Consumer.Position(partition) >= end))
                return;
        }

        task.ConfirmRead(found.AsOfMs, found.AfterOutage);
        answer = null;
    }

    private async Task RunAsync()
    {
        try
        {
            for (bool hasFailed = false; !await TryAsync(hasFailed); hasFailed = true)
                await context.Scheduler.Delay(InstanceContext.RetryPause, dropped);
            context.Problems.Clear(this);
            thread.Wake();
            await context.Scheduler.Delay(Pause, dropped);
        }
        catch (Exception) when (dropped.IsCancellationRequested)
        {
            context.Problems.Clear(this, isSolved: false);
        }
    }

    private async Task<bool> TryAsync(bool afterOutage)
    {
        long asOfMs = context.WallTimeMs;
        try
        {
            foreach (int writer in Writers())
                await AwaitCommitsAsync(writer);
            answer = new Answer(asOfMs, afterOutage, await FindEndsAsync([.. thread.Session.Plan.PartitionsOf(id)]));
            return true;
        }
        catch (KafkaException e)
        {
            context.Problems.Raise(this, $"idle windows and timers wait for the brokers: {e.Message}");
            return false;
        }
    }

    /// <summary>Returns the sub-topologies whose records reach that of the task, each after those that write its sources.</summary>
    private List<int> Writers()
    {
        IReadOnlyList<SubTopology> all = context.Topology.SubTopologies;
        HashSet<int> seen = [id.SubTopology];
        List<int> writers = [];
        AddWritersOf(all[id.SubTopology]);
        return writers;

        void AddWritersOf(SubTopology reader)
        {
            foreach (SubTopology writer in all.Where(each => each.SinkTopics.Intersect(reader.SourceTopics).Any() && seen.Add(each.Id)))
            {
                AddWritersOf(writer);
                writers.Add(writer.Id);
            }
        }
    }

    private async Task AwaitCommitsAsync(int subTopology)
    {
        TopicPartition[] sources =
        [
            .. Enumerable
                .Range(0, thread.Session.Topics.Layout.Tasks[subTopology])
                .SelectMany(partition => thread.Session.Plan.PartitionsOf(new TaskId(subTopology, partition))),
        ];
        Dictionary<TopicPartition, long> ends = await FindEndsAsync(sources);
        while (true)
        {
            IReadOnlyList<CommittedOffset> committed = await AskAsync(cancellation =>
                context.Client.Admin.Groups.OffsetsAsync(context.ApplicationId, sources, cancellation)
            );
            foreach (CommittedOffset offset in committed)
                new ItemResult($"the committed offset of {offset.Partition}", offset.Error, null).ThrowIfFailed();
            if (committed.All(offset => Math.Max(offset.Offset, 0) >= ends[offset.Partition]))
                return;
            await context.Scheduler.Delay(Pause, dropped);
        }
    }

    private Task<Dictionary<TopicPartition, long>> FindEndsAsync(TopicPartition[] partitions) =>
        AskAsync(cancellation =>
            LogOffsets.FindAsync(context.Client, partitions, OffsetSpec.Latest, IsolationLevel.ReadUncommitted, cancellation)
        );

    private async Task<T> AskAsync<T>(Func<CancellationToken, Task<T>> request)
    {
        using var over = new CancellationTokenSource(AnswerMax, context.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(over.Token, dropped);
        try
        {
            return await request(either.Token);
        }
        catch (OperationCanceledException) when (!dropped.IsCancellationRequested)
        {
            throw new KafkaTimeoutException($"no offsets within {AnswerMax.TotalSeconds} s");
        }
    }

    private sealed record Answer(long AsOfMs, bool AfterOutage, Dictionary<TopicPartition, long> Ends);
}
