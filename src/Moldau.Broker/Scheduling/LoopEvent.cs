using Moldau.Protocol;

namespace Moldau.Broker.Scheduling;

/// <summary>Represents an event of an <see cref="EventLoop"/>.</summary>
/// <param name="Work">Handles the event, on the loop.</param>
/// <param name="Failed">
/// Called on the loop with an exception of <paramref name="Work"/>, so that the request behind the event fails. If it is null, the
/// exception stops the node: the loop's state would be inconsistent without the event.
/// </param>
internal readonly record struct LoopEvent(Action Work, Action<Exception>? Failed)
{
    /// <summary>Handles the event. Throws only if an invariant is violated, or if <see cref="Failed"/> is null.</summary>
    public void Run()
    {
        try
        {
            Work();
        }
        catch (Exception e) when (Failed is not null && e is not InvariantViolationException)
        {
            Failed(e);
        }
    }
}
