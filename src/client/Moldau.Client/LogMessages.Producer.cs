using Microsoft.Extensions.Logging;

namespace Moldau.Client;

internal static partial class LogMessages
{
    [LoggerMessage(2100, LogLevel.Warning, "Records not delivered: {Count}. The last failure, for {Partition}: {Reason}")]
    public static partial void RecordsNotDelivered(this ILogger logger, long count, string partition, string reason);

    [LoggerMessage(2101, LogLevel.Warning, "The producer cannot connect to broker {Broker} at {Host}:{Port}; it retries: {Reason}")]
    public static partial void ProducerCannotConnect(this ILogger logger, int broker, string host, int port, string reason);

    [LoggerMessage(2102, LogLevel.Information, "The producer is connected to broker {Broker} at {Host}:{Port} again")]
    public static partial void ProducerHasReconnected(this ILogger logger, int broker, string host, int port);

    [LoggerMessage(
        2103,
        LogLevel.Warning,
        "The coordinator of transactional id '{Id}' has not confirmed the abort of a transaction. It aborts the transaction when the next one begins, or after TransactionTimeout (transaction.timeout.ms); until then, consumers with read_committed wait at its records: {Reason}"
    )]
    public static partial void TransactionNotAborted(this ILogger logger, string id, string reason);
}
