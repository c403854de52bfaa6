using Moldau.Broker.Partitions;
using Moldau.Broker.Scheduling;
using Moldau.Protocol;

namespace Moldau.Broker.Handlers;

/// <summary>Runs the reads from the tier for the partitions of a fetch that are <see cref="FetchResult.IsCold"/>, all at once.</summary>
internal static class ColdTargets
{
    /// <summary>
    /// Maximum number of reads from the tier for one fetch. Each may download megabytes. The other partitions get their turn when those
    /// with records have moved to the end of the session, or of the client's next request.
    /// </summary>
    internal const int ReadsPerFetch = 64;

    /// <summary>
    /// Begins the reads. They share the bytes that the partitions before them leave, so that one that is slow does not use up those of the
    /// others. The caller must call <see cref="End"/>.
    /// </summary>
    public static void Begin(FetchPlan plan, FetchIsolation isolation, int maxBytes, int readsMax, Watchers watchers)
    {
        int reads = 0;
        foreach (FetchTarget target in plan.Targets)
            reads += target.Result.IsCold && reads < readsMax ? 1 : 0;
        long used = 0;
        foreach (FetchTarget target in plan.Targets)
        {
            if (reads == 0 || (used > 0 && used >= maxBytes))
                return;
            used += target.Result.Records.Length;
            if (!target.Result.IsCold)
                continue;
            int share = (int)Math.Min(target.MaxBytes, (maxBytes - used) / reads--);
            used += share;
            IPartition partition = target.Result.Source!;
            // With at least one batch, because any of them may turn out to be the first with records.
            var range = new ReadRange(
                target.FetchOffset,
                FetchReader.ReadableEnd(partition, isolation),
                share,
                Aborted: FetchReader.AbortedLookupOf(isolation)
            );
            target.Cold = new TierRead(partition, range, watchers);
        }
    }

    /// <summary>Returns whether a read has not ended, and the bytes of those that have.</summary>
    public static (bool IsPending, long Bytes) ProgressOf(FetchPlan plan)
    {
        (bool IsPending, long Bytes) progress = default;
        foreach (FetchTarget target in plan.Targets)
        {
            if (target.Cold is { } read)
                progress = (progress.IsPending || !read.IsDone, progress.Bytes + read.Bytes);
        }

        return progress;
    }

    /// <summary>Moves what the tier has returned for a partition into its result, if it has arrived and fits.</summary>
    public static void Take(FetchTarget target, int maxBytes, bool atLeastOneBatch)
    {
        if (target.Cold is not { IsDone: true } cold || (!atLeastOneBatch && cold.Bytes > Math.Min(maxBytes, target.MaxBytes)))
            return;
        PartitionRead read = cold.Take();
        if (read.Error == ErrorCode.None)
            (target.Result.Records, target.Result.Aborted) = (read.Records, read.Aborted);
        else
            target.Result = FetchResult.Empty(read.Error) with { Source = target.Result.Source };
    }

    /// <summary>Abandons the reads whose results were not taken.</summary>
    public static void End(FetchPlan plan)
    {
        foreach (FetchTarget target in plan.Targets)
        {
            target.Cold?.Dispose();
            target.Cold = null;
        }
    }
}
