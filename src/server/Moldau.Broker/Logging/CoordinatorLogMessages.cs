using System.Net;
using Microsoft.Extensions.Logging;

namespace Moldau.Broker;

/// <summary>Defines the log messages about the coordinators of groups and transactions.</summary>
internal static partial class CoordinatorLogMessages
{
    [LoggerMessage(60, LogLevel.Debug, "Coordinator of {Partition}: loaded (records: {Records})")]
    public static partial void CoordinatorLoaded(this ILogger logger, string partition, int records);

    [LoggerMessage(61, LogLevel.Debug, "Coordinator of {Partition}: unloading")]
    public static partial void CoordinatorUnloaded(this ILogger logger, string partition);

    [LoggerMessage(
        62,
        LogLevel.Error,
        "Coordinator of {Partition}: the log cannot be read: {Error}. Its groups wait until it can; check the log directory if this lasts"
    )]
    public static partial void CoordinatorNotLoaded(this ILogger logger, string partition, string error);

    [LoggerMessage(
        63,
        LogLevel.Error,
        "Coordinator of {Partition}: out of service, because a record in the log cannot be replayed. Its checksum is right, so the other replicas have it too. Do not delete the log"
    )]
    public static partial void CoordinatorCorrupt(this ILogger logger, string partition, Exception corruption);

    [LoggerMessage(
        64,
        LogLevel.Warning,
        "Coordinator of {Partition}: skipped records of unknown types, which a later release has written (records: {Records}). Upgrade this node"
    )]
    public static partial void UnknownCoordinatorRecords(this ILogger logger, string partition, int records);

    [LoggerMessage(
        65,
        LogLevel.Error,
        "Coordinator of {Partition}: an operation failed. This is a bug in the node: please report it with the lines below"
    )]
    public static partial void CoordinatorOperationFailed(this ILogger logger, string partition, Exception failure);

    [LoggerMessage(
        66,
        LogLevel.Information,
        "Coordinator of {Partition}: the log has records of another producer; loading the partition again"
    )]
    public static partial void CoordinatorOutOfSync(this ILogger logger, string partition);

    [LoggerMessage(
        12700,
        LogLevel.Information,
        "Closing the connection from {Remote}: the offsets that transactional id '{TransactionalId}' has announced have not reached the group coordinator. After a change of the brokers, librdkafka may wait for a stopped one until it reconnects. The transaction continues"
    )]
    public static partial void StalledProducerWoken(this ILogger logger, EndPoint remote, string transactionalId);

    [LoggerMessage(
        67,
        LogLevel.Warning,
        "Broker {Broker} does not answer about transactions: {Reason}. Producers wait, and the request is repeated; {Times} since the last message"
    )]
    public static partial void TransactionRequestFailed(this ILogger logger, int broker, string reason, int times);
}
