namespace Moldau.Broker.Requests.Pipeline;

/// <summary>
/// Decides how long clients pause for what their requests have used. Called on network threads for every request: answers from memory.
/// Thread-safe.
/// </summary>
internal interface IClientQuota
{
    /// <summary>Gets whether consumers have a quota, so that <see cref="RecordFetch"/> must be asked.</summary>
    bool LimitsFetches => false;

    /// <summary>Called before a request is handled.</summary>
    void Begin(RequestContext context) { }

    /// <summary>Called when the handler has returned, with the response or with a task that waits.</summary>
    void LeftThread(RequestContext context) { }

    /// <summary>
    /// Counts a request whose response is complete. Returns the time in ms for which its connection is muted: no further request is read
    /// from it (KIP-219). 0 within the quota.
    /// </summary>
    int Record(RequestContext context);

    /// <summary>
    /// Returns the most bytes that a consumer's fetch may ask for without being throttled for their number alone, which would keep it from
    /// ever reading them.
    /// </summary>
    int LargestFetch(RequestContext context) => int.MaxValue;

    /// <summary>
    /// Counts the response to a consumer's fetch before it is made. Returns the time in ms for which the client is throttled. The response
    /// must be empty then, and does not count.
    /// </summary>
    int RecordFetch(RequestContext context, long bytes) => 0;
}

/// <summary>Represents a pause of a client.</summary>
/// <param name="Quota">The key of the quota that it has exceeded.</param>
/// <param name="Limit">The value of the quota; null if it has just been removed.</param>
/// <param name="Ms">The length of the pause.</param>
internal sealed record QuotaPause(string Quota, double? Limit, int Ms);

/// <summary>The quota of a node that has none configured.</summary>
internal sealed class UnlimitedQuota : IClientQuota
{
    private UnlimitedQuota() { }

    /// <summary>Gets the only instance.</summary>
    public static UnlimitedQuota Instance { get; } = new();

    public int Record(RequestContext context) => 0;
}
