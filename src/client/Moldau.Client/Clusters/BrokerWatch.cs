using Moldau.Client.Connections;
using Moldau.Client.Waiting;
using Moldau.Protocol.Messages;
using Moldau.Runtime;

namespace Moldau.Client.Clusters;

/// <summary>
/// Tells a broker that has stopped from one that is slow. If a response is overdue and nothing arrives on any connection, the broker gets
/// an ApiVersions request on a connection of its own. It is silent if that probe is not answered either. Used by the loop of
/// <see cref="SilentBrokers"/> only.
/// </summary>
/// <param name="cluster">The cluster.</param>
/// <param name="work">Wakes that loop.</param>
internal sealed class BrokerWatch(Cluster cluster, Signal work)
{
    private readonly TimeProvider time = cluster.Scheduler.Time;
    private readonly BackgroundTask probe = new(cluster.Scheduler, work);
    private long? suspectedAt;

    // Written by the probe, and read while none is running.
    private long? probedAt;
    private TimeSpan lastTrip,
        earlierTrip;
    private TimeSpan patience = Limits.ProbeResponse;

    /// <summary>Gets whether the broker has left a request and the probe unanswered.</summary>
    public bool IsSilent { get; private set; }

    /// <summary>Gets how long the broker has been suspected.</summary>
    public TimeSpan SuspectedFor => suspectedAt is { } since ? time.GetElapsedTime(since) : TimeSpan.Zero;

    /// <summary>Gets or sets the metadata with which later metadata is compared.</summary>
    public ClusterSnapshot Before { get; set; } = ClusterSnapshot.Empty;

    /// <summary>Gets or sets whether the metadata has ever listed the address. That of a coordinator behind a proxy may be missing.</summary>
    public bool WasListed { get; set; }

    /// <summary>Updates the state. Returns the time until it can change; null if nothing is expected from the broker.</summary>
    /// <param name="links">All links to the address of the broker.</param>
    public TimeSpan? Check(IReadOnlyList<BrokerLink> links)
    {
        long? receivedAt = links.Max(static link => link.Activity.ReceivedAt);
        ConnectionActivity[] used = [.. links.Where(static link => link.Purpose != LinkPurpose.Probe).Select(static link => link.Activity)];
        TimeSpan? overdueIn = used.Min(activity => OverdueIn(activity, receivedAt));
        if (overdueIn is null || receivedAt >= suspectedAt)
            (suspectedAt, IsSilent) = (null, false);
        if (overdueIn is not { } left)
            return null;
        if (suspectedAt is null)
        {
            if (left > TimeSpan.Zero)
                return left;
            if (NextProbeIn() is var pause && pause > TimeSpan.Zero)
                return pause;
            suspectedAt = time.GetTimestamp();
            Before = cluster.Snapshot;
        }

        // An attempt to connect is a probe already. A second one would double the handshakes of a broker that is busy with them.
        if (!probe.IsRunning && NextProbeIn() <= TimeSpan.Zero && !used.Any(static activity => activity.IsOpening))
            probe.Start("broker probe", () => ProbeAsync(links[0].Endpoint));
        // The first probe needs a handshake too.
        bool isProbeOpen = links.Any(static link => link is { Purpose: LinkPurpose.Probe, IsOpen: true });
        TimeSpan limit = isProbeOpen ? patience : patience + links.Max(static link => link.OpenTime);
        IsSilent = SuspectedFor >= limit;
        return IsSilent ? Limits.OverdueResponse : limit - SuspectedFor;
    }

    private TimeSpan? OverdueIn(ConnectionActivity activity, long? receivedAt)
    {
        if (activity.WaitingSince is not { } since)
            // With acks=0, only a probe shows that the records arrive.
            return activity.PostedAt > receivedAt ? Limits.ProbeInterval - time.GetElapsedTime(receivedAt!.Value) : null;
        TimeSpan allowed = Limits.OverdueResponse + activity.AllowedWait;
        return (allowed < Limits.ProbeInterval ? allowed : Limits.ProbeInterval)
            - time.GetElapsedTime(Math.Max(since, receivedAt ?? since));
    }

    private TimeSpan NextProbeIn()
    {
        if (probe.IsRunning || probedAt is not { } last)
            return TimeSpan.Zero;
        // The shorter of two round trips is that of the network, and not of a pause.
        patience = Limits.ProbeResponse + (2 * (lastTrip < earlierTrip ? lastTrip : earlierTrip));
        return Limits.ProbeInterval - time.GetElapsedTime(last);
    }

    private async Task ProbeAsync(BrokerEndpoint broker)
    {
        try
        {
            KafkaConnection connection = await cluster.Links.ConnectAsync(broker, LinkPurpose.Probe, 0, CancellationToken.None);
            long sentAt = time.GetTimestamp();
            await connection.SendAsync(new ApiVersionsRequest(), version: 0);
            TimeSpan trip = time.GetElapsedTime(sentAt);
            (earlierTrip, lastTrip) = (lastTrip > TimeSpan.Zero ? lastTrip : trip, trip);
        }
        catch (KafkaException)
        {
            // The broker stays suspected until something arrives from it.
        }

        probedAt = time.GetTimestamp();
    }
}
