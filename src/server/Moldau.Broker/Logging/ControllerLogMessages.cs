using Microsoft.Extensions.Logging;

namespace Moldau.Broker;

/// <summary>Defines the log messages about the controller.</summary>
internal static partial class ControllerLogMessages
{
    [LoggerMessage(10, LogLevel.Information, "Node {NodeId} is the active controller in epoch {Epoch}: {Outcome}")]
    public static partial void ControllerActive(this ILogger logger, int nodeId, int epoch, string outcome);

    [LoggerMessage(11, LogLevel.Information, "Node {NodeId} is no longer the active controller; its last epoch was {Epoch}")]
    public static partial void ControllerResigned(this ILogger logger, int nodeId, int epoch);

    [LoggerMessage(12, LogLevel.Warning, "Topic {Topic} cannot be created automatically: {Error} {Reason}. {Remedy}")]
    public static partial void AutoCreationFailed(this ILogger logger, string topic, string error, string reason, string remedy);

    [LoggerMessage(
        13,
        LogLevel.Error,
        "A controller operation failed; the metadata is unchanged. This is a bug in the node: please report it with the lines below"
    )]
    public static partial void ControllerOperationFailed(this ILogger logger, Exception failure);

    [LoggerMessage(
        14,
        LogLevel.Error,
        "A periodic task of the controller failed and is tried again. This is a bug in the node: please report it with the lines below"
    )]
    public static partial void ControllerTaskFailed(this ILogger logger, Exception failure);

    [LoggerMessage(
        15,
        LogLevel.Information,
        "Apache Kafka broker {Broker} was cut off from the controller and may forward changes that their clients have given up. "
            + "The first ones of each client are refused with NOT_CONTROLLER; a client that still waits repeats them"
    )]
    public static partial void BacklogRefused(this ILogger logger, int broker);

    [LoggerMessage(9540, LogLevel.Warning, "The controller refuses a registration ({Times} times since the last such line): {Reason}")]
    public static partial void NodeRefused(this ILogger logger, int times, string reason);

    [LoggerMessage(9500, LogLevel.Information, "Node {NodeId} is demoted, and gives up leading the KRaft quorum in epoch {Epoch}")]
    public static partial void DemotedControllerResigns(this ILogger logger, int nodeId, int epoch);

    [LoggerMessage(
        9501,
        LogLevel.Warning,
        "This broker cannot confirm that it still leads its partitions ({Times} times since the last such line): {Cause}. "
            + "Until it can, it refuses stable offset fetches, reads beyond the end of a log and requests for the end of _schemas, "
            + "and deletes nothing from tiered storage"
    )]
    public static partial void LeadershipUnconfirmed(this ILogger logger, int times, string cause);

    [LoggerMessage(
        9502,
        LogLevel.Information,
        "Demoted replicas have lost the leadership or left the ISR of {Partitions} partitions, up to metadata offset {Offset}"
    )]
    public static partial void ReplicasDemoted(this ILogger logger, int partitions, long offset);

    [LoggerMessage(
        9503,
        LogLevel.Warning,
        "This broker reaches no controller, and may have been replaced by broker {Peer}: {Reason}. "
            + "It does not serve the partitions that this other broker could lead, and sends clients to other brokers"
    )]
    public static partial void BrokerMayBeReplaced(this ILogger logger, int peer, string reason);

    [LoggerMessage(9504, LogLevel.Information, "This broker knows the leaders of its partitions again")]
    public static partial void BrokerInTouch(this ILogger logger);
}
