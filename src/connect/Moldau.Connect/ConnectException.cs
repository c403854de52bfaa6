namespace Moldau.Connect;

/// <summary>Represents a failure of a connector or task that will not pass by itself. The task fails, and shows the message in its status.</summary>
/// <param name="message">What has failed, and what to do about it. It must contain no secret.</param>
/// <param name="inner">The cause.</param>
public class ConnectException(string message, Exception? inner = null) : Exception(message, inner);

/// <summary>Represents a fault of one record, which <c>errors.tolerance=all</c> skips or sends to the dead letter topic.</summary>
/// <param name="message">What is wrong with the record.</param>
/// <param name="inner">The cause.</param>
public sealed class DataException(string message, Exception? inner = null) : ConnectException(message, inner)
{
    /// <summary>
    /// Gets whether every record with this schema has the fault. If a transformation of a sink says so, the task waits at the record instead
    /// of skipping it.
    /// </summary>
    public bool BlamesSchema { get; init; }
}

/// <summary>
/// Represents a failure of another system that may pass: it is down, full, or refuses the login. The worker shows the message in the task's
/// status, and tries again with back-off. No record is skipped because of it, whatever <c>errors.tolerance</c> says.
/// </summary>
/// <remarks>
/// A converter or transformation that throws it is called again with the same record. A task that throws it is disposed, and a new instance
/// starts from the committed offsets.
/// </remarks>
/// <param name="message">What has failed. It must contain no secret.</param>
/// <param name="inner">The cause.</param>
public sealed class RetriableException(string message, Exception? inner = null) : ConnectException(message, inner);
