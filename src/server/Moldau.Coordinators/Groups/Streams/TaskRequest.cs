using Moldau.Coordinators.Runtime;

namespace Moldau.Coordinators.Groups.Streams;

/// <summary>
/// Represents a heartbeat that moves a member towards its target assignment. It is answered at once, or when the computation ends that it has
/// started.
/// </summary>
internal sealed class TaskRequest : WaitingRequest
{
    /// <summary>Gets the tasks that the member says it has; null if it does not say.</summary>
    public required IReadOnlySet<TaskInRole>? Owned { get; init; }

    /// <summary>Gets what creates the answer from the member's new tasks.</summary>
    public required Func<StreamsGroup, StreamsMember, CoordinatorResult, object> Answer { get; init; }
}
