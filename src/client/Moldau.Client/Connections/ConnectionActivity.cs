namespace Moldau.Client.Connections;

/// <summary>Represents what a connection has last received, and what it waits for. Times are timestamps of the clock.</summary>
internal readonly record struct ConnectionActivity
{
    /// <summary>Gets when bytes have last arrived; null if none has.</summary>
    public long? ReceivedAt { get; init; }

    /// <summary>Gets since when the broker has had the oldest incomplete request; null if there is none.</summary>
    public long? WaitingSince { get; init; }

    /// <summary>Gets how long that request allows the broker to wait, as a fetch does.</summary>
    public TimeSpan AllowedWait { get; init; }

    /// <summary>Gets when the last request without a response was queued (<c>acks=0</c>); null if there was none.</summary>
    public long? PostedAt { get; init; }

    /// <summary>Gets whether the connection is being opened.</summary>
    public bool IsOpening { get; init; }
}
