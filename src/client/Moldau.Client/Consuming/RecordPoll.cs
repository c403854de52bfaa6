using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Client.Telemetry;
using Moldau.Client.Telemetry.Pushing;
using Moldau.Client.Waiting;
using Moldau.Runtime;

namespace Moldau.Client.Consuming;

/// <summary>
/// Carries out the polls of a consumer: takes part in rebalances, looks up positions, fetches records and returns them. Used by the
/// consumer's caller only, except for <see cref="Wake"/>.
/// </summary>
internal sealed class RecordPoll(
    Cluster cluster,
    ConsumerOptions options,
    ConsumerAssignment assigned,
    ConsumerSubscription subscription,
    GroupSubscription? group,
    ConsumerMetadata metadata,
    Fetcher fetcher,
    ConsumerTelemetry telemetry,
    ConsumerMeter meter,
    Signal work
)
{
    private readonly PositionFinder positions = new(cluster, options, metadata, group?.Start);
    private volatile bool isWoken;

    private TimeSpan PollCheck =>
        options.HeartbeatInterval < options.PollIntervalMax / 2 ? options.HeartbeatInterval : options.PollIntervalMax / 2;

    /// <summary>Ends the current poll, or the next one if there is none. Thread-safe.</summary>
    public void Wake()
    {
        isWoken = true;
        work.Set();
    }

    /// <summary>Adds the next records to an empty list, or none after the timeout.</summary>
    /// <param name="records">The list.</param>
    /// <param name="timeout">The timeout.</param>
    /// <param name="finishesAll">Whether all earlier records count as finished, because no loop hands them out one by one.</param>
    /// <param name="cancellation">Ends the poll.</param>
    public async Task NextAsync(List<ConsumedRecord> records, TimeSpan timeout, bool finishesAll, CancellationToken cancellation)
    {
        long began = cluster.Scheduler.Time.GetTimestamp();
        var deadline = new Deadline(cluster.Scheduler.Time, timeout);
        // The caller asks for further records, and so has finished those of its last poll.
        if (finishesAll)
            assigned.FinishAll();
        using CancellationTokenRegistration registration = cancellation.UnsafeRegister(static signal => ((Signal)signal!).Set(), work);
        while (true)
        {
            subscription.Update();
            if (group is not null)
                await group.AdvanceAsync(cancellation);
            positions.Advance(assigned.All);
            fetcher.Send(assigned.All);
            // Before the fetch responses are read: records of a deleted topic must not be returned as those of the new topic with that
            // name.
            foreach (AssignedPartition old in assigned.UpdateTopicIds(cluster.Snapshot, options))
                HandleRecreated(old);
            records.Clear();
            if (group is { MayDispatch: false })
                metadata.ThrowFailure();
            else
                fetcher.Collect(assigned.Has, records);
            // Fetch the next records while the caller handles these.
            fetcher.Send(assigned.All);
            NoteProgress();
            if (records.Count > 0 && await CanReturnAsync(records, cancellation))
            {
                meter.Polled(began, assigned.All.Count);
                return;
            }

            // Positions also move past offsets without records for the caller, such as transaction markers.
            if (finishesAll)
                assigned.FinishAll();
            metadata.RefreshIfDue();
            cancellation.ThrowIfCancellationRequested();
            if (deadline.IsExpired || isWoken)
            {
                isWoken = false;
                records.Clear();
                meter.Polled(began, assigned.All.Count);
                return;
            }

            // A member of a group also wakes up regularly for automatic commits and to report that its caller polls.
            await work.WaitAsync(subscription.IsActive ? deadline.AtMost(PollCheck) : deadline.Remaining);
        }
    }

    private void NoteProgress()
    {
        long now = cluster.Scheduler.Time.GetTimestamp();
        foreach (AssignedPartition partition in assigned.All)
        {
            if (partition.IsHeld || partition.HasFetched)
                partition.Progress.EndFetch();
            else
                partition.Progress.AwaitFetch(now);
            partition.Progress.AwaitTransaction(
                options.IsolationLevel == IsolationLevel.ReadCommitted && partition.IsAtOpenTransaction ? partition.LastStableOffset : null,
                now
            );
        }
    }

    // Called after the topic of the partition was deleted and created again.
    private void HandleRecreated(AssignedPartition old)
    {
        work.Set();
        if (old.Position < 0)
            return;
        if (options.OffsetResetOf(old.Partition) == OffsetReset.None)
        {
            string reason =
                $"{old.Partition}: the topic was deleted and created again, so that the position {old.Position} is invalid, and auto.offset.reset is none";
            throw new OffsetOutOfRangeException(old.Partition, old.Position, reason);
        }

        cluster.Logger.TopicRecreated(old.Partition, old.Position);
    }

    // A static member that was replaced must not return records, because the new member reads them too.
    private async Task<bool> CanReturnAsync(List<ConsumedRecord> records, CancellationToken cancellation)
    {
        bool isMember = false;
        try
        {
            isMember = group is null || ((!group.IsUnconfirmed || await group.ConfirmAsync(cancellation)) && group.MayDispatch);
        }
        finally
        {
            if (!isMember)
                new PolledRecords(records, isRepeated: true, cancellation).Close();
        }

        if (!isMember)
            return false;
        group?.MarkRead();
        telemetry.Count(records);
        foreach (IConsumerInterceptor interceptor in options.Interceptors)
        {
            try
            {
                interceptor.OnRead(records);
            }
            catch (Exception)
            {
                // The records are returned in any case: they would be lost for the caller.
            }
        }

        return true;
    }
}
