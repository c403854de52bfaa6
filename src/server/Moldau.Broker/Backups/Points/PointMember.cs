using Moldau.Broker.Partitions;
using Moldau.Coordinators.Transactions;
using Moldau.Metadata;
using Moldau.Runtime;
using Moldau.Storage.Epochs;

namespace Moldau.Broker.Backups.Points;

/// <summary>
/// Carries out the steps of restore points on this broker, for whichever broker takes them (docs/design/object-storage.md#points).
/// Thread-safe.
/// </summary>
internal sealed class PointMember(BackupServices services, RoundWriter writer)
{
    /// <summary>How long a step may take. A broker that does not answer delays transactions by that.</summary>
    public static readonly TimeSpan StepTime = TimeSpan.FromSeconds(1);

    // Markers go on after this time, whatever becomes of the broker that has asked.
    private static readonly TimeSpan HoldTime = 2 * StepTime;
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(4);

    private volatile PointCuts? current;
    private volatile NotedStarts? starts;
    private volatile Serving? serving;

    /// <summary>Lets the broker take part.</summary>
    /// <param name="markers">The transaction coordinator.</param>
    /// <param name="save">Has a round written for cuts.</param>
    public void Start(IMarkerHolds markers, Action<PointCuts> save) => serving = new Serving(markers, save);

    /// <summary>Carries out a step.</summary>
    public async Task<PointAnswer> ObeyAsync(PointOrder order)
    {
        if (serving is not { } parts)
            return PointAnswer.Failed;
        if (order.Step == PointStep.NoteStarts)
        {
            starts = new NotedStarts(order.Id, writer.Led.ToDictionary(static partition => partition, StartOf));
            return new PointAnswer(PointOutcome.Done);
        }

        if (order.Step == PointStep.Hold)
            return await HoldAsync(order.Id, parts.Markers);
        // After a hold has failed, the broker gets no order to cut.
        PointCuts cuts = current is { } known && known.Id == order.Id ? known : new PointCuts(order.Id, services.NowMs, writer.Rounds);
        switch (order.Step)
        {
            case PointStep.CutOffsets or PointStep.CutRecords:
                Cut(current = cuts, isOfGroups: order.Step == PointStep.CutOffsets);
                return new PointAnswer(PointOutcome.Done);
            case PointStep.Release:
                parts.Save(current = cuts);
                return new PointAnswer(PointOutcome.Done) { Shards = [.. await parts.Markers.ReleaseAsync(order.Id)] };
            case PointStep.Collect when cuts == current:
                return await cuts.Result.EndsWithinAsync(StepTime / 2, services.Scheduler)
                    ? await cuts.Result
                    : new PointAnswer(PointOutcome.Pending);
            default:
                return PointAnswer.Failed;
        }
    }

    private async Task<PointAnswer> HoldAsync(long id, IMarkerHolds markers)
    {
        long untilMs = services.Scheduler.Time.MonotonicMs + (long)(StepTime * 0.9).TotalMilliseconds;
        for (; ; await services.Scheduler.Delay(Poll))
        {
            MarkerHold least = (await markers.HoldAsync(id, HoldTime)).Append(MarkerHold.Quiet).Min();
            if (least != MarkerHold.Draining || services.Scheduler.Time.MonotonicMs >= untilMs)
                return least == MarkerHold.Quiet ? new PointAnswer(PointOutcome.Done) : PointAnswer.Failed;
        }
    }

    private void Cut(PointCuts cuts, bool isOfGroups)
    {
        foreach (HostedPartition partition in writer.Led.Where(each => TopicNames.IsInternal(each.Name.Topic) == isOfGroups))
        {
            // A leader of another epoch has missed the first step, and its partition makes the point inconsistent.
            if (
                starts is { } noted
                && noted.Id == cuts.Id
                && noted.Partitions.TryGetValue(partition, out LogStart? start)
                && writer.CutOf(partition, cuts.TimeMs) is { TimeMs: not null } cut
                && cut.Epoch == start.LeaderEpoch
            )
                cuts.Add(partition, cut with { Start = (start.Offset, start.Epochs) });
        }
    }

    private LogStart StartOf(HostedPartition partition)
    {
        (int epoch, IReadOnlyList<EpochStart> epochs) = (partition.Leadership.Epoch.Value, partition.Log.Epochs);
        // Replicas apply retention on their own, so that the backup may begin later than the log.
        long saved = writer.State.Find(partition.TopicId, partition.Name.Partition)?.Log.StartOffset ?? 0;
        return new LogStart(epoch, Math.Max(saved, partition.LogStartOffset), epochs);
    }

    private sealed record Serving(IMarkerHolds Markers, Action<PointCuts> Save);

    private sealed record LogStart(int LeaderEpoch, long Offset, IReadOnlyList<EpochStart> Epochs);

    private sealed record NotedStarts(long Id, Dictionary<HostedPartition, LogStart> Partitions);
}
