namespace Moldau.Connect.Sinks;

/// <summary>
/// Represents a record that is good, but does not fit the configuration or the destination, so that later records will not fit either. The
/// task waits at this record, whatever <c>errors.tolerance</c> says, and its status names the command that skips the record.
/// </summary>
/// <remarks>
/// Throw it from <see cref="SinkTask.PutAsync"/> after handling all earlier records of the batch. The worker commits up to the record, and
/// then goes on as after a <see cref="RetriableException"/>.
/// </remarks>
/// <param name="record">The record.</param>
/// <param name="message">What does not fit, and what to do about it. It must contain no value of the record.</param>
public sealed class MismatchException(SinkRecord record, string message) : ConnectException(message)
{
    /// <summary>Gets the record.</summary>
    public SinkRecord Record { get; } = record;
}
