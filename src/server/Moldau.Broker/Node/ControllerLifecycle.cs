using Moldau.Broker.Controllers;
using Moldau.Broker.Publishing;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;

namespace Moldau.Broker.Node;

/// <summary>
/// Keeps this node registered as a controller, which tells others its endpoints and the features that it supports (KIP-919). Registers
/// again after an upgrade from a metadata version that had no record for this, because the next upgrade needs it, and after the
/// registration was removed.
/// </summary>
internal sealed class ControllerLifecycle(NodeContext node) : BackgroundLoop(node.Scheduler, "controller registration"), IMetadataObserver
{
    private volatile ControllerRegistrationRequest? registration;

    /// <summary>
    /// Registers the controller. Completes when the active controller has accepted the registration, or has no record for it.
    /// </summary>
    public Task StartAsync(ControllerRegistrationRequest request, CancellationToken cancellation)
    {
        registration = request;
        Wake();
        return Idle.WaitAsync(cancellation);
    }

    public void MetadataChanged(MetadataDelta delta, MetadataImage image)
    {
        MetadataImage before = node.Metadata.Image;
        bool isUpgraded =
            before.Features.MetadataVersion is { SupportsControllerRegistration: false }
            && image.Features.MetadataVersion is { SupportsControllerRegistration: true };
        bool isRemoved =
            before.Cluster.Controllers.ContainsKey(node.Options.NodeId) && !image.Cluster.Controllers.ContainsKey(node.Options.NodeId);
        if ((isUpgraded || isRemoved) && registration is not null)
            Wake();
    }

    protected override async Task<NextTurn> TurnAsync(CancellationToken stopped) =>
        (ErrorCode?)(await node.Controller.SendOwnAsync(registration!))?.ErrorCode is ErrorCode.None or ErrorCode.UnsupportedVersion
            ? NextTurn.WhenWoken
            : NextTurn.After(Limits.RegistrationRetry);
}
