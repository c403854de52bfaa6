using Moldau.Metadata.Demoting;
using Moldau.Metadata.Image;
using Moldau.Protocol;

namespace Moldau.Metadata.Control;

/// <summary>
/// Decides from the reported delays which demotion begins, and which has served its probation (docs/design/replication.md#demotion).
/// </summary>
internal sealed class SlownessJudge(ControllerState state, BrokerHeartbeats heartbeats)
{
    /// <summary>The first probation. Each relapse doubles it, up to 8 minutes.</summary>
    private const long ProbationMs = 30_000;

    /// <summary>The part of the first probation after which a demotion gives way to that of a stalled volume. It doubles too.</summary>
    private const long DisplacedMs = 5_000;

    private const int RelapsesMax = 4;

    /// <summary>The time after a probation within which another demotion is a relapse.</summary>
    private const long RelapseMs = 30 * 60_000;

    /// <summary>The time after catching up for which the samples of a broker are still from then.</summary>
    private const long CatchUpMs = 10_000;

    /// <summary>Maximum number of demotions. It bounds the length of their config.</summary>
    private const int DemotionsMax = 256;

    /// <summary>The age at which a report no longer counts, because the others have moved on.</summary>
    private const long ReportMs = 3_000;

    // Since when the delay has been clearly below its limit, and since when below it at all.
    private readonly Dictionary<Demotion, (long QuickMs, long TolerableMs)> since = [];

    // By broker. Only registered ones are added.
    private readonly Dictionary<int, (int Relapses, long UntilMs)> released = [];
    private readonly Dictionary<int, long> excusedUntilMs = [];
    private UsualDelay usualPause,
        usualFlush;

    /// <summary>Called when the controller becomes active. It has not watched the probations, so they begin again.</summary>
    internal void Activate() => since.Clear();

    /// <summary>Called before each check: finds what is usual now, and forgets the probations of demotions that have ended.</summary>
    internal void Prepare(long nowMs)
    {
        IEnumerable<RecentDelay>[] reports = [.. state.Cluster.Brokers.Values.Select(broker => DelaysOf(broker, nowMs))];
        (usualPause, usualFlush) = (UsualDelay.Of(reports, isOfProcess: true), UsualDelay.Of(reports, isOfProcess: false));
        foreach (Demotion ended in since.Keys.Except(state.Demotions.All).ToArray())
            since.Remove(ended);
    }

    /// <summary>Returns the first broker or directory that is to be demoted now; null if there is none.</summary>
    internal DemotionChange? FindSlow(long nowMs)
    {
        foreach (BrokerRegistration broker in state.Cluster.Brokers.Values)
        {
            IReadOnlyList<RecentDelay> delays = DelaysOf(broker, nowMs);
            foreach (RecentDelay delay in delays)
            {
                if (state.Demotions.Covers(broker.Id, delay.Directory) || (!delay.IsOfProcess && DelayComparison.HasPauses(delays)))
                    continue;
                DelayComparison evidence = Compare(delay);
                if (evidence.IsSlow && HasRoomFor(broker) && !IsCatchingUp(broker.Id, evidence, nowMs))
                    return new DemotionChange(Demote(broker, delay.Directory, nowMs), DemotionCause.Slow, evidence);
            }
        }

        return null;
    }

    /// <summary>
    /// Returns the demotion of a stalled directory, or first the end of a demotion in another rack that only serves its probation. Null if
    /// that rack is still slow.
    /// </summary>
    internal DemotionChange? ChangeFor(BrokerRegistration broker, DirectoryStall stall, long nowMs)
    {
        if (HasRoomFor(broker))
            return new DemotionChange(Demote(broker, stall.Directory, nowMs), DemotionCause.Stalled, null) { StalledMs = stall.ForMs };
        if (
            !state.Demotions.All.All(each =>
                since.TryGetValue(each, out var known) && nowMs - known.QuickMs >= DisplacedMs << Math.Min(each.Relapses, RelapsesMax)
            )
        )
            return null;
        Demotion first = state.Demotions.All[0];
        released[first.Broker] = (first.Relapses, nowMs + RelapseMs);
        return new DemotionChange(first, DemotionCause.Displaced, null);
    }

    /// <summary>Returns the end of a demotion; null if it goes on. Called for each demotion with each check.</summary>
    internal DemotionChange? Review(Demotion demotion, long nowMs)
    {
        if (state.Cluster.Broker(demotion.Broker) is not { } broker || broker.Epoch != demotion.BrokerEpoch)
            return new DemotionChange(demotion, DemotionCause.Gone, null);
        DelayComparison? evidence = null;
        foreach (RecentDelay delay in DelaysOf(broker, nowMs).Where(each => each.Directory == demotion.Directory))
            evidence = Compare(delay);
        bool isStalled =
            broker.IsActive
            && heartbeats.Find(broker)?.Stalls.Any(each => each.Directory == demotion.Directory && each.ForMs >= DirectoryStall.LimitMinMs)
                == true;
        (long quickMs, long tolerableMs) = since[demotion] =
            since.TryGetValue(demotion, out var known) && !isStalled
                ? (evidence?.IsQuick == false ? nowMs : known.QuickMs, evidence?.IsTolerable == false ? nowMs : known.TolerableMs)
                : (nowMs, nowMs);
        // A slow broker may be fenced for a moment, and must not return to the ISRs for that.
        long probationMs = ProbationMs << (broker.Fenced ? 0 : Math.Min(demotion.Relapses, RelapsesMax));
        if (nowMs - quickMs < probationMs && nowMs - tolerableMs < ProbationMs << RelapsesMax)
            return null;
        released[broker.Id] = (demotion.Relapses, nowMs + RelapseMs);
        return new DemotionChange(demotion, broker.Fenced ? DemotionCause.Gone : DemotionCause.Recovered, evidence);
    }

    private Demotion Demote(BrokerRegistration broker, Uuid? directory, long nowMs) =>
        new(
            broker.Id,
            broker.Epoch,
            directory,
            released.TryGetValue(broker.Id, out var last) && nowMs < last.UntilMs ? Math.Min(last.Relapses + 1, RelapsesMax) : 0
        );

    private IReadOnlyList<RecentDelay> DelaysOf(BrokerRegistration broker, long nowMs) =>
        broker.IsActive && heartbeats.Find(broker) is { } session && nowMs - session.LastContactMs <= ReportMs ? session.Delays : [];

    private DelayComparison Compare(RecentDelay delay) => new(delay, delay.IsOfProcess ? usualPause : usualFlush);

    private bool HasRoomFor(BrokerRegistration broker) =>
        state.Demotions.All.Length < DemotionsMax
        && state.Demotions.All.All(other =>
            other.Broker == broker.Id || (broker.Rack is not null && state.Cluster.Broker(other.Broker)?.Rack == broker.Rack)
        );

    // A replica that catches up keeps its disk saturated, however fast that is.
    private bool IsCatchingUp(int broker, DelayComparison evidence, long nowMs)
    {
        if (nowMs < excusedUntilMs.GetValueOrDefault(broker, long.MinValue))
            return true;
        bool isBehind =
            evidence.IsBusier
            && state
                .Topics.All.SelectMany(static topic => topic.Partitions.Values)
                .Any(each => each.Replicas.Contains(broker) && !each.Isr.Contains(broker) && !state.Demotions.Covers(each, broker));
        if (isBehind)
            excusedUntilMs[broker] = nowMs + CatchUpMs;
        return isBehind;
    }
}
