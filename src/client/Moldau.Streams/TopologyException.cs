namespace Moldau.Streams;

/// <summary>Thrown when a topology is invalid, or does not fit its topics or its state. Repeating does not help; the message says what does.</summary>
/// <param name="message">What is wrong, and what to do.</param>
public sealed class TopologyException(string message) : Exception(message)
{
    /// <summary>Gets whether the state is at fault, so that the record which has met it is no dead letter.</summary>
    internal bool StopsTask { get; init; }
}
