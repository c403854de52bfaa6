using Microsoft.Extensions.Logging;

namespace Moldau.Web;

/// <summary>Defines the log messages of the web console and the schema registry.</summary>
internal static partial class ServiceLogMessages
{
    [LoggerMessage(432, LogLevel.Information, "The web console is at {Url}")]
    public static partial void ServingConsole(this ILogger logger, string url);

    [LoggerMessage(434, LogLevel.Information, "The schema registry is at {Url}")]
    public static partial void ServingSchemas(this ILogger logger, string url);

    [LoggerMessage(435, LogLevel.Warning, "The schema registry cannot answer: {Reason}")]
    public static partial void SchemasUnavailable(this ILogger logger, string reason);

    [LoggerMessage(
        431,
        LogLevel.Warning,
        "The cluster does not confirm permissions. The schema registry has served a schema to {User} by earlier ones, and {Times} schemas since the last warning"
    )]
    public static partial void ServedByEarlierPermissions(this ILogger logger, string user, int times);
}
