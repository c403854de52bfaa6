using Moldau.Coordinators.Sharing;
using Moldau.Runtime;

namespace Moldau.Broker.Sharing;

/// <summary>
/// Copies the dead letters of a share partition, and tries again until that works or the group has no dead letter topic any more. They stay
/// in its state meanwhile, so that the partition stalls once they are as many as may be unfinished. Thread-safe.
/// </summary>
internal sealed class DeadLetterCopier(
    HostedSharePartition source,
    DeadLetterQueue queue,
    ShareGroupSettings settings,
    IScheduler scheduler
) : BackgroundLoop(scheduler, "dead letters")
{
    private static readonly TimeSpan FirstPause = TimeSpan.FromSeconds(1),
        LongestPause = TimeSpan.FromSeconds(15);

    private volatile DeadLetterFailure? failure;

    /// <summary>Gets why the records wait; null unless the last attempt has failed.</summary>
    public DeadLetterFailure? Failure => failure;

    protected override async Task<NextTurn> TurnAsync(CancellationToken stopped)
    {
        // Without members, nothing else would notice that the group was reset or deleted.
        if (failure is not null)
            await source.RenewLeaseAsync();
        ShareSettings group = settings.Of(source.Key.GroupId);
        if (!group.Limits.HasDeadLetters)
            source.DropDeadLetters();
        IReadOnlyList<DeadRecords> waiting = source.FindDeadLetters();
        // After a failure, one write shows whether the topic works again.
        Task<string?>[] copies =
        [
            .. waiting.Take(failure is null ? waiting.Count : 1).Select(batch => queue.CopyAsync(source, batch, group, stopped)),
        ];
        string? reason = null;
        foreach (Task<string?> copy in copies)
            reason = await copy ?? reason;
        if (reason is null || IsStopped)
        {
            failure = null;
            return waiting.Count == 0 ? NextTurn.WhenWoken : NextTurn.Now;
        }

        long now = Scheduler.Time.GetTimestamp();
        failure = new DeadLetterFailure(reason, failure?.Since ?? now);
        queue.ReportWaiting(source, reason);
        return NextTurn.Within(
            TimeSpan.FromTicks(Math.Clamp(Scheduler.Time.GetElapsedTime(failure.Since, now).Ticks, FirstPause.Ticks, LongestPause.Ticks))
        );
    }
}

/// <summary>Represents why dead letters are not written.</summary>
/// <param name="Reason">The reason of the last attempt, as a phrase.</param>
/// <param name="Since">The timestamp of the first attempt that has failed.</param>
internal sealed record DeadLetterFailure(string Reason, long Since);
