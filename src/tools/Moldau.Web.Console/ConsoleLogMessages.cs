using Microsoft.Extensions.Logging;

namespace Moldau.Web;

/// <summary>Defines the log messages of the web console.</summary>
internal static partial class ConsoleLogMessages
{
    // The worker sees only the console's login.
    [LoggerMessage(12600, LogLevel.Information, "User {User} has sent '{Order}' to connector {Connector} through the web console")]
    public static partial void ConnectorOrdered(this ILogger logger, string user, string order, string connector);
}
