using Moldau.Broker.Tiering;

namespace Moldau.Broker.Node.Parts;

/// <summary>
/// Ends the start of a broker whose store belongs to another cluster. It runs after the registration, since only then a new node knows its
/// cluster. A store that does not answer in time is asked again before the first write.
/// </summary>
internal sealed class StoreClaimPart(NodeContext node, TieringPart tiering) : NodePart
{
    private static readonly TimeSpan AnswerTime = TimeSpan.FromSeconds(3);

    public override async Task StartAsync(CancellationToken cancellation)
    {
        using var late = new CancellationTokenSource(AnswerTime, node.Scheduler.Time);
        try
        {
            if (await tiering.Services.Claim.FindObjectionAsync(late.Token) is { } objection)
                throw new NodeStartException(objection);
        }
        catch (Exception failure) when (failure is TierException or OperationCanceledException)
        {
            node.Logger.StoreOwnerUnknown(failure is TierException ? failure.Message : "the store has not answered");
        }
    }
}
