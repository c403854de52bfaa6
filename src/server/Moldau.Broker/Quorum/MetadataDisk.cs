using Moldau.Runtime;

namespace Moldau.Broker.Quorum;

/// <summary>
/// Runs blocking work on the directory of the metadata log, on threads of its own. On the shared ones, reads from another disk that hangs
/// could keep this node from voting and from following the leader.
/// </summary>
internal sealed class MetadataDisk(IScheduler scheduler, string directory)
{
    public Task RunAsync(Action work) => scheduler.RunBlockingOn(directory, work);

    public Task<T> ComputeAsync<T>(Func<T> work) => scheduler.ComputeOn(directory, work);
}
