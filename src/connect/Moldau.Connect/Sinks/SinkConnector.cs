using Moldau.Connect.Configuration;
using Moldau.Protocol;

namespace Moldau.Connect.Sinks;

/// <summary>Represents a connector that copies records from Kafka into another system.</summary>
public abstract class SinkConnector : Connector
{
    /// <summary>Returns a new task, which the worker starts.</summary>
    public abstract SinkTask CreateTask();

    /// <summary>
    /// Returns how many records a task can write at once, or null. The worker then puts that many if they have arrived, and if that is more
    /// than a consumer's default. A configured <c>max.poll.records</c> takes precedence.
    /// </summary>
    public virtual int? BatchRecords(ConnectConfig config) => null;

    /// <summary>
    /// Checks offsets that a user wants to store or remove (null) while the connector is stopped, and adapts the other system to them. It may
    /// be called again with the same offsets.
    /// </summary>
    /// <returns>Whether the connector has checked them. If not, the REST API says so.</returns>
    /// <exception cref="ConnectException">The offsets are invalid. Nothing is stored.</exception>
    public virtual ValueTask<bool> AlterOffsetsAsync(
        ConnectConfig config,
        IConnectorContext context,
        IReadOnlyDictionary<TopicPartition, long?> offsets,
        CancellationToken cancellation
    ) => new(false);
}
