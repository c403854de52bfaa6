using Moldau.Client.Clusters;
using Moldau.Client.Consuming;
using Moldau.Client.Waiting;

namespace Moldau.Client.Groups;

/// <summary>
/// Checks, before records are returned, that no other consumer has replaced a static member. The coordinator reports a replacement only in
/// a response (FENCED_INSTANCE_ID), and the new member reads the same records again. Used by the consumer's caller only.
/// </summary>
internal sealed class ReplacementCheck(Cluster cluster, ConsumerOptions options, HeartbeatLoop heartbeats)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100);

    /// <summary>How long records wait for the response.</summary>
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(1);

    private long checkedAt;
    private long? unansweredSince;

    /// <summary>
    /// Gets whether records have to wait for a check. After a check without a response they do not wait, for as long as the lease lasts: a
    /// coordinator that is down cannot replace the member, and the heartbeats in the background detect when the coordinator is back.
    /// </summary>
    public bool IsDue
    {
        get
        {
            if (options.GroupInstanceId is null)
                return false;
            TimeProvider time = cluster.Scheduler.Time;
            bool isSilent = unansweredSince > heartbeats.AnsweredAt;
            return !isSilent && time.GetElapsedTime(checkedAt) > Interval;
        }
    }

    /// <summary>
    /// Sends a heartbeat and waits up to <see cref="WaitMax"/> for the response. A later response is handled like that of any heartbeat.
    /// </summary>
    /// <param name="member">The member; null while it joins the group and has no generation.</param>
    /// <param name="stopped">Cancelled when the heartbeats of the member stop.</param>
    /// <param name="cancellation">Stops waiting.</param>
    public async Task RunAsync(Generation? member, CancellationToken stopped, CancellationToken cancellation)
    {
        long start = cluster.Scheduler.Time.GetTimestamp();
        if (member is not null)
        {
            using var over = new CancellationTokenSource(WaitMax, cluster.Scheduler.Time);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(over.Token, cancellation);
            Task heartbeat = cluster.Scheduler.Start("replacement check", () => heartbeats.SendAsync(member, stopped));
            try
            {
                await heartbeat.OrCancelled(either.Token);
            }
            catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
            {
                // There is no response yet, or the heartbeats have stopped.
            }

            unansweredSince = heartbeats.AnsweredAt < start ? start : null;
        }

        checkedAt = cluster.Scheduler.Time.GetTimestamp();
    }
}
