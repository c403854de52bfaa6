namespace Moldau.Broker.Requests.Connections;

/// <summary>
/// Estimates the round trip time of a connection from requests that a client can send only after it has read a response. Unlike the
/// estimate of TCP, this includes proxies and tunnels. A client that takes its time makes a sample too long, but none is too short, so the
/// shortest one counts. Used by one request at a time.
/// </summary>
internal sealed class RoundTrip(TimeProvider time)
{
    private long? versionsSentAt;
    private (string? MemberId, int Epoch, long SentAt)? epoch;
    private int? shortestMs;

    /// <summary>Gets the estimate in milliseconds; 0 without a sample.</summary>
    public int Milliseconds => shortestMs ?? 0;

    /// <summary>Records a response to ApiVersions, which a client needs for its next request.</summary>
    public void VersionsSent() => versionsSentAt = time.GetTimestamp();

    /// <summary>Records the arrival of a request.</summary>
    public void RequestReceived()
    {
        if (versionsSentAt is not { } sentAt)
            return;
        versionsSentAt = null;
        Add(sentAt);
    }

    /// <summary>Records the response to the heartbeat of a member.</summary>
    /// <param name="memberId">The member.</param>
    /// <param name="requestEpoch">The member epoch in the request.</param>
    /// <param name="responseEpoch">The member epoch in the response. A request with a new one shows that the response has arrived.</param>
    public void HeartbeatAnswered(string? memberId, int requestEpoch, int responseEpoch) =>
        epoch = responseEpoch > Math.Max(requestEpoch, 0) ? (memberId, responseEpoch, time.GetTimestamp()) : null;

    /// <summary>Records the arrival of a heartbeat.</summary>
    public void HeartbeatReceived(string memberId, int memberEpoch)
    {
        if (epoch is { } sent && (sent.MemberId, sent.Epoch) == (memberId, memberEpoch))
            Add(sent.SentAt);
    }

    private void Add(long sentAt) => shortestMs = (int)Math.Min(time.GetElapsedTime(sentAt).TotalMilliseconds, shortestMs ?? int.MaxValue);
}
