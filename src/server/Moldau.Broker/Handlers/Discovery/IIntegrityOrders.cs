using Moldau.Insight;
using Moldau.Security;

namespace Moldau.Broker.Handlers;

/// <summary>Carries out what an operator tells this node to do about damage. The caller is authorized.</summary>
internal interface IIntegrityOrders
{
    /// <summary>Starts a pass of the scrubber. Does not block.</summary>
    void StartScrub(ScrubOrder order, Access caller, string? clientId);

    /// <summary>Gives up the records within a gap of which no copy is found. Cancelled if the node stops.</summary>
    Task AcceptAsync(GapOrder order, Access caller, string? clientId);
}
