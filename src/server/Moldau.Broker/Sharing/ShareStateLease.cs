using Moldau.Coordinators.Sharing;
using Moldau.Coordinators.Sharing.State;

namespace Moldau.Broker.Sharing;

/// <summary>
/// Represents how long a leader relies on the state of a share partition without an answer of its coordinator. Not thread-safe.
/// </summary>
/// <remarks>
/// The protocol has no request that tells a leader that a group was reset or deleted. So the leader neither delivers nor writes once its
/// lease is over, until the coordinator confirms the state; and requests that replace states are answered when all leases are over.
/// </remarks>
/// <param name="loaded">The state as the coordinator had it after the load.</param>
internal sealed class ShareStateLease(ShareState loaded)
{
    /// <summary>How often fetches have to read a partition, so that its lease is renewed while it is still relied on.</summary>
    public const int RenewalWindowMs = AheadMs - MarginMs;

    /// <summary>How long before its end a lease is not relied on, so that it does not end during the fetch that has checked it.</summary>
    private const int MarginMs = 100;

    /// <summary>How long before its end a fetch begins to renew a lease, so that the next ones need not wait for that.</summary>
    private const int AheadMs = 300;

    // What the coordinator has at least, and the highest start that it was sent. One state never goes back.
    private (long Start, int Complete) saved = (loaded.StartOffset, loaded.CompleteCount);
    private long sentStart = loaded.StartOffset;
    private long endMs;

    public int StateEpoch { get; } = loaded.StateEpoch;

    /// <summary>Gets how far the coordinator is known to have come.</summary>
    public (long Start, int Complete) Saved => saved;

    public bool IsOver(long nowMs) => nowMs >= endMs;

    public bool IsEnding(long nowMs) => IsOver(nowMs + MarginMs);

    public bool NeedsRenewal(long nowMs) => IsOver(nowMs + AheadMs);

    /// <summary>Called before a write is sent. It may take effect even if it seems to fail.</summary>
    public void Sending(ShareWrite write) => sentStart = Math.Max(sentStart, write.StartOffset);

    /// <summary>Called when the coordinator has accepted a write or confirmed the state.</summary>
    public void Renew((long Start, int Complete) progress, long askedMs, long nowMs)
    {
        if (progress.CompareTo(saved) > 0)
            saved = progress;
        // A coordinator that needs longer than a lease for each answer slows the group down, but does not stop it.
        endMs = Math.Max(endMs, Math.Max(askedMs + (long)Limits.ShareStateLease.TotalMilliseconds, nowMs + 2 * MarginMs));
    }

    /// <summary>
    /// Returns whether a summary is that of the loaded state. The epoch alone does not tell: it begins again when a group is deleted and
    /// created again.
    /// </summary>
    /// <param name="summary">The summary. Apache Kafka 4.1 has no count of completed records in it.</param>
    /// <param name="savedBefore"><see cref="Saved"/> when the summary was requested.</param>
    public bool Matches(ShareState summary, (long Start, int Complete) savedBefore) =>
        summary.StateEpoch == StateEpoch
        && summary.StartOffset <= sentStart
        && (summary.StartOffset, summary.CompleteCount < 0 ? int.MaxValue : summary.CompleteCount).CompareTo(savedBefore) >= 0;
}
