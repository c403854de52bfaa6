using Microsoft.Extensions.Logging;
using Moldau.Runtime;

namespace Moldau.Broker.Replication;

/// <summary>Represents what all fetchers of a node share.</summary>
internal sealed record FollowerServices(
    ReplicaFetcherOptions Options,
    ReplicationThrottle Throttle,
    FetchedDataApplier Logs,
    IScheduler Scheduler,
    ILogger Logger
)
{
    /// <summary>Gets what lets a replica begin where the leader's local log does; null if the node has no tier.</summary>
    public TierStarts? TierStarts { get; init; }

    /// <summary>Gets the memory for the responses of leaders.</summary>
    public MemoryShare Memory { get; init; } = new MemoryBudget().Replication;

    /// <summary>Gets what is called when the connection to a leader has failed.</summary>
    public Action LeaderLost { get; init; } = static () => { };

    /// <summary>Gets the monotonic time in milliseconds.</summary>
    public long NowMs => Scheduler.Time.MonotonicMs;
}
