using Moldau.Broker.Quorum;
using Moldau.Broker.Quorum.Snapshots;

namespace Moldau.Broker.Controllers;

/// <summary>Passes commits, snapshots and leader changes of the metadata quorum to the controller's loop.</summary>
internal sealed class QuorumListener(ControllerLoop controller) : IRaftListener
{
    // Waits for the loop, so that a long log does not fill its queue during replay.
    public async ValueTask HandleCommitAsync(CommittedBatch batch) =>
        await controller.CommittedAsync(batch.Records, batch.BaseOffset, batch.LastOffset);

    public async ValueTask HandleSnapshotAsync(SnapshotReader snapshot) =>
        await controller.SnapshotLoadedAsync([.. snapshot.Records()], snapshot.Id.Offset - 1);

    public ValueTask HandleLeaderChangeAsync(int leaderId, int epoch)
    {
        controller.LeaderChanged(leaderId, epoch);
        return ValueTask.CompletedTask;
    }
}
