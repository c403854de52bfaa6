using Microsoft.Extensions.Logging;

namespace Moldau.Registry.Store;

/// <summary>Defines the log messages of the schema registry.</summary>
internal static partial class LogMessages
{
    [LoggerMessage(
        404,
        LogLevel.Warning,
        "The schema registry cannot write the records that keep ids from being given out again after compaction; it retries: {Reason}"
    )]
    public static partial void IdsNotProtected(this ILogger logger, string reason);
}
