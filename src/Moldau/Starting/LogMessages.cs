using System.Runtime.InteropServices;
using Microsoft.Extensions.Logging;

namespace Moldau.Starting;

/// <summary>Defines the log messages of the executable.</summary>
internal static partial class LogMessages
{
    [LoggerMessage(450, LogLevel.Information, "{Signal}: stopping; a second signal ends the process at once")]
    public static partial void StopRequested(this ILogger logger, PosixSignal signal);

    [LoggerMessage(20, LogLevel.Information, "Windows stops the service")]
    public static partial void ServiceStopRequested(this ILogger logger);

    // Testcontainers and scripts wait for one of these three phrases of Kafka's log.
    [LoggerMessage(
        460,
        LogLevel.Information,
        "[KafkaServer id={NodeId}] started. Kafka Server started. Transitioning from RECOVERY to RUNNING"
    )]
    public static partial void StartedAsKafka(this ILogger logger, int nodeId);

    [LoggerMessage(453, LogLevel.Warning, "{Given} is not in force, because {InForce}. {Remedy}")]
    public static partial void InternalTopicDiffers(this ILogger logger, string given, string inForce, string remedy);

    [LoggerMessage(451, LogLevel.Warning, "The place {Place} for tables fails a test read: {Reason}")]
    public static partial void TablePlaceUnusable(this ILogger logger, string place, string reason);

    [LoggerMessage(452, LogLevel.Error, "The worker for tables has ended because of a defect, and starts again in {Seconds} s")]
    public static partial void TableWorkerEnded(this ILogger logger, double seconds);
}
