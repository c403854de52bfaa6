namespace Moldau.Connect.Sinks;

/// <summary>
/// Represents a record that a task cannot take until work of its own has ended. Unlike after a <see cref="RetriableException"/>, the
/// worker keeps the task, and the task keeps its partitions however long the work takes.
/// </summary>
/// <remarks>
/// Throw it from <see cref="SinkTask.PutAsync"/> after handling all earlier records of the batch. The worker shows the message in the
/// status, and puts the record and the later ones again after a back-off.
/// </remarks>
/// <param name="record">The record.</param>
/// <param name="message">What the task is waiting for.</param>
public sealed class PostponedException(SinkRecord record, string message) : ConnectException(message)
{
    /// <summary>Gets the record.</summary>
    public SinkRecord Record { get; } = record;
}
