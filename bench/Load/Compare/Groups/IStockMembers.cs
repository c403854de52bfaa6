namespace Moldau.Load.Compare.Groups;

/// <summary>
/// Represents the consumers of one group, which is named after its topic. They use the consumer protocol and otherwise their defaults, and report to a
/// <see cref="GroupWatch"/>. Disposal stops all of them.
/// </summary>
internal interface IStockMembers : IAsyncDisposable
{
    /// <summary>The timeout of each poll. Clients call their listeners in a poll, so that a long one would be measured too.</summary>
    const int PollMs = 20;

    /// <summary>Creates a consumer, which joins the group.</summary>
    void Start(int member);

    /// <summary>Begins to close a consumer, which leaves the group.</summary>
    void Stop(int member);
}
