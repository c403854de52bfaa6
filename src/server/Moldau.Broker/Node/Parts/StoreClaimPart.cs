using Moldau.Broker.Tiering;

namespace Moldau.Broker.Node.Parts;

/// <summary>
/// Ends the start of a broker whose store belongs to another cluster. It runs after the registration, since only then a new node knows its
/// cluster. A store that does not answer in time is asked again before the first write.
/// </summary>
internal sealed class StoreClaimPart(NodeContext node, StoragePart storage, TieringPart tiering) : NodePart
{
    private static readonly TimeSpan AnswerTime = TimeSpan.FromSeconds(3);

    public override async Task StartAsync(CancellationToken cancellation)
    {
        using var late = new CancellationTokenSource(AnswerTime, node.Scheduler.Time);
        try
        {
            if (await tiering.Services.Claim.FindObjectionAsync(late.Token) is { } objection)
                throw new NodeStartException(objection);
            // A store that is given as an object, such as one in memory, has no address that could be wrong.
            if (node.ReadyStore is null && !tiering.Services.Claim.IsReadOnly)
                await node.Scheduler.RunBlocking(Remember);
        }
        catch (Exception failure) when (failure is TierException or OperationCanceledException)
        {
            node.Logger.StoreOwnerUnknown(failure is TierException ? failure.Message : "the object store has not answered");
        }
    }

    private void Remember()
    {
        try
        {
            new ClaimMemory(node.Files, node.Options.MetadataLogDir).Remember(storage.Identity.ClusterId);
        }
        catch (IOException failure)
        {
            node.Logger.StoreClaimNotRemembered(failure.Message);
        }
    }
}
