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
    /// <summary>
    /// Returns whether an exception concerns only the event that has thrown it. A failed allocation does not: it can interrupt a change
    /// anywhere, also between a step and the record of how to undo it.
    /// </summary>
    public static bool IsContained(Exception failure) => failure is not (InvariantViolationException or OutOfMemoryException);

    /// <summary>Handles the event. Throws unless the exception <see cref="IsContained"/>, and <see cref="Failed"/> is set.</summary>
    public void Run()
    {
        try
        {
            Work();
        }
        catch (Exception e) when (Failed is not null && IsContained(e))
        {
            Failed(e);
        }
    }
}
