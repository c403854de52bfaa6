namespace Moldau.Streams.Instances;

/// <summary>Logs how far a restoration is, and reports one that stands still. Used by the <see cref="StateKeeper"/> only.</summary>
internal sealed class RestorationProgress(InstanceContext context, LocalState state)
{
    private const int TopicsNamed = 3;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    private long? reportedAt;
    private long? lastOffsets;

    /// <summary>Reports if it is time to.</summary>
    /// <param name="tasks">The number of tasks that wait for their stores.</param>
    /// <param name="isRestoring">Whether a task or a global store is restored.</param>
    public void Report(int tasks, bool isRestoring)
    {
        if (!isRestoring)
        {
            if (reportedAt is not null)
                context.Problems.Clear(this);
            (reportedAt, lastOffsets) = (null, null);
            return;
        }

        if (context.Time.GetElapsedTime(reportedAt ??= context.Time.GetTimestamp()) < Interval)
            return;
        reportedAt = context.Time.GetTimestamp();
        context.Logger.Restoring(context.ApplicationId, tasks, state.RecordsToRestore);
        KeptStore[] behind = [.. state.Restoring.Where(static store => store.RecordsLeft > 0)];
        long offsets = behind.Sum(static store => store.Disk.Checkpoint.Progress);
        string named = string.Join(", ", behind.Select(static store => store.Description.Topic).Distinct().Take(TopicsNamed));
        if (offsets != lastOffsets)
            context.Problems.Clear(this);
        else if (behind.Length > 0)
            context.Problems.Raise(this, $"the restoration waits for an open transaction, or for the brokers, in {named}");
        else
            context.Problems.Raise(this, "tasks wait for the last transaction of their former instance to end, or for the brokers");
        lastOffsets = offsets;
    }
}
