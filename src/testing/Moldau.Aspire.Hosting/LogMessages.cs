using Microsoft.Extensions.Logging;

namespace Moldau.Aspire.Hosting;

/// <summary>Defines the log messages of the package. Event ids: 10250-10259.</summary>
internal static partial class LogMessages
{
    [LoggerMessage(10250, LogLevel.Warning, "The temporary data in {Directory} was not deleted: {Reason}")]
    public static partial void DataNotDeleted(this ILogger logger, string directory, string reason);
}
