using Moldau.Client.Clusters;

namespace Moldau.Client.Groups.Heartbeats;

/// <summary>Sends the heartbeats of a member in the protocol of its group, one at a time.</summary>
internal interface IMemberHeartbeat
{
    /// <summary>Sends a heartbeat. The first one of a member, in epoch 0, joins the group.</summary>
    /// <param name="report">What the coordinator has to know.</param>
    /// <param name="last">What it knows already; null if that is unknown, because there was no response.</param>
    /// <param name="cancellation">Stops waiting.</param>
    /// <exception cref="KafkaException">The coordinator refuses the member, or there was no response.</exception>
    Task<HeartbeatAnswer> SendAsync(MemberReport report, MemberReport? last, CancellationToken cancellation);

    /// <summary>Sends the last heartbeat, with which the member leaves. Does not throw.</summary>
    Task LeaveAsync(string memberId, CancellationToken cancellation);

    /// <summary>Returns a sender with the connections of another cluster.</summary>
    IMemberHeartbeat Through(Cluster other);
}

/// <summary>Represents what a member tells the coordinator.</summary>
/// <param name="MemberId">The member id, which the client has chosen.</param>
/// <param name="Epoch">The member epoch; 0 to join.</param>
/// <param name="Subscription">What the member subscribes to.</param>
/// <param name="Owned">The partitions that the member has at present.</param>
internal sealed record MemberReport(string MemberId, int Epoch, Subscription Subscription, IReadOnlySet<TopicIdPartition> Owned);

/// <summary>Represents the response to a heartbeat.</summary>
/// <param name="Epoch">The member epoch.</param>
/// <param name="Interval">The time until the next heartbeat.</param>
/// <param name="Session">The time without a heartbeat after which the coordinator removes the member.</param>
/// <param name="Assignment">The partitions that the member shall have; null if that has not changed.</param>
internal sealed record HeartbeatAnswer(int Epoch, TimeSpan Interval, TimeSpan Session, IReadOnlySet<TopicIdPartition>? Assignment);
