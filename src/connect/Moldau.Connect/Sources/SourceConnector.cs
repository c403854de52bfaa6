using Moldau.Connect.Configuration;

namespace Moldau.Connect.Sources;

/// <summary>Represents a connector that copies data from another system into Kafka.</summary>
public abstract class SourceConnector : Connector
{
    /// <summary>
    /// Gets whether keys, values and headers are <c>byte[]</c> that must arrive as they are. The worker then uses
    /// <c>ByteArrayConverter</c> in place of its own converters, and refuses others.
    /// </summary>
    public virtual bool ProducesBytes => false;

    /// <summary>Returns a new task, which the worker starts.</summary>
    public abstract SourceTask CreateTask();

    /// <summary>
    /// Returns whether a task that starts from any committed offset repeats no record and skips none, which <c>exactly.once.support=required</c>
    /// asks for. Null means that the connector does not say.
    /// </summary>
    public virtual bool? SupportsExactlyOnce(ConnectConfig config) => null;

    /// <summary>Returns whether the tasks set <see cref="SourceRecord.TransactionEnd"/>, which <c>transaction.boundary=connector</c> needs.</summary>
    public virtual bool DefinesTransactionBoundaries(ConnectConfig config) => false;

    /// <summary>
    /// Checks offsets that a user wants to store or remove while the connector is stopped, and adapts the other system to them. It may be
    /// called again with the same offsets.
    /// </summary>
    /// <returns>Whether the connector has checked them. If not, the REST API says so.</returns>
    /// <exception cref="ConnectException">The offsets are invalid. Nothing is stored.</exception>
    public virtual ValueTask<bool> AlterOffsetsAsync(
        ConnectConfig config,
        IConnectorContext context,
        IReadOnlyList<SourcePosition> offsets,
        CancellationToken cancellation
    ) => new(false);
}
