using Moldau.Broker.Controllers;
using Moldau.Broker.Publishing;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Node;

/// <summary>
/// Keeps this node registered as a controller, which tells others its endpoints and the features that it supports (KIP-919). Registers
/// again after an upgrade from a metadata version that had no record for this, because the next upgrade needs it, and after the
/// registration was removed.
/// </summary>
internal sealed class ControllerLifecycle(NodeContext node) : IMetadataObserver
{
    private readonly Lock gate = new();
    private ControllerRegistrationRequest? registration;
    private bool isRegistering,
        mustRepeat;
    private volatile bool isStopping;

    /// <summary>
    /// Registers the controller. Completes when the active controller has accepted the registration, or has no record for it.
    /// </summary>
    public Task StartAsync(ControllerRegistrationRequest request, CancellationToken cancellation)
    {
        lock (gate)
            (registration, isRegistering) = (request, true);
        return RegisterAsync(request, cancellation);
    }

    public void MetadataChanged(MetadataDelta delta, MetadataImage image)
    {
        MetadataImage before = node.Metadata.Image;
        bool isUpgraded =
            before.Features.MetadataVersion is { SupportsControllerRegistration: false }
            && image.Features.MetadataVersion is { SupportsControllerRegistration: true };
        bool isRemoved =
            before.Cluster.Controllers.ContainsKey(node.Options.NodeId) && !image.Cluster.Controllers.ContainsKey(node.Options.NodeId);
        if (!isUpgraded && !isRemoved)
            return;
        lock (gate)
        {
            mustRepeat = isRegistering;
            if (registration is null || isRegistering)
                return;
            isRegistering = true;
        }

        _ = node.Scheduler.Start("controller registration", () => RegisterAsync(registration, CancellationToken.None));
    }

    /// <summary>Gives up a registration that is in progress.</summary>
    public void Stop() => isStopping = true;

    private async Task RegisterAsync(ControllerRegistrationRequest request, CancellationToken cancellation)
    {
        while (!isStopping)
        {
            ControllerRegistrationResponse? response = await node.Controller.SendOwnAsync(request);
            if ((ErrorCode?)response?.ErrorCode is ErrorCode.None or ErrorCode.UnsupportedVersion && IsDone())
                return;
            await node.Scheduler.Delay(Limits.RegistrationRetry, cancellation);
        }
    }

    private bool IsDone()
    {
        lock (gate)
        {
            isRegistering = mustRepeat;
            mustRepeat = false;
            return !isRegistering;
        }
    }
}
