using Microsoft.Extensions.Logging;

namespace Moldau.Connect.Hosting;

/// <summary>Defines the log messages of the Connect worker. Those of a connector or task begin with its name, see <c>JobContext</c>.</summary>
internal static partial class LogMessages
{
    [LoggerMessage(11000, LogLevel.Information, "The Connect worker {Id} of the group {Group} is ready at {Url}")]
    public static partial void WorkerReady(this ILogger logger, string id, string group, string url);

    [LoggerMessage(11001, LogLevel.Warning, "The Connect worker cannot start yet, and retries: {Reason}")]
    public static partial void StartDelayed(this ILogger logger, string reason);

    [LoggerMessage(11002, LogLevel.Warning, "Configuration: {Problem}")]
    public static partial void ConfigWarning(this ILogger logger, string problem);

    [LoggerMessage(11003, LogLevel.Critical, "The loop '{Loop}' of the Connect worker has failed. This is a bug: please report it")]
    public static partial void LoopFailed(this ILogger logger, string loop, Exception failure);

    [LoggerMessage(11010, LogLevel.Information, "Generation {Generation} has {Workers} workers. This one runs {Jobs} connectors and tasks")]
    public static partial void Assigned(this ILogger logger, int generation, int workers, int jobs);

    [LoggerMessage(11011, LogLevel.Warning, "The Connect worker stops its connectors and tasks, because others may get them: {Reason}")]
    public static partial void MembershipLost(this ILogger logger, string reason);

    [LoggerMessage(11012, LogLevel.Warning, "The Connect worker cannot take part in its group, and retries: {Reason}")]
    public static partial void GroupFailed(this ILogger logger, string reason);

    [LoggerMessage(
        11013,
        LogLevel.Warning,
        "Several workers advertise {Id}, so that they cannot forward requests to each other. Set listeners and rest.advertised.host.name"
    )]
    public static partial void SameWorkerId(this ILogger logger, string id);

    [LoggerMessage(11014, LogLevel.Warning, "The Connect worker cannot write statuses, and retries: {Reason}")]
    public static partial void StatusNotWritten(this ILogger logger, string reason);

    [LoggerMessage(11020, LogLevel.Information, "The state is {State}")]
    public static partial void StateChanged(this ILogger logger, string state);

    [LoggerMessage(11021, LogLevel.Warning, "Retrying in {Seconds:0.0} s: {Reason}")]
    public static partial void Retrying(this ILogger logger, double seconds, string reason);

    [LoggerMessage(11022, LogLevel.Error, "Failed, until it is restarted or its configuration changes: {Reason}")]
    public static partial void JobFailed(this ILogger logger, string reason);

    [LoggerMessage(11023, LogLevel.Warning, "Failed while it was stopping: {Reason}")]
    public static partial void StopFailed(this ILogger logger, string reason);

    [LoggerMessage(11024, LogLevel.Error, "Abandoned, because it has not stopped within {Seconds} s (task.shutdown.graceful.timeout.ms)")]
    public static partial void Abandoned(this ILogger logger, double seconds);

    [LoggerMessage(11025, LogLevel.Warning, "Offsets were not committed, so records may be repeated: {Reason}")]
    public static partial void CommitFailed(this ILogger logger, string reason);

    [LoggerMessage(11026, LogLevel.Warning, "Waiting: {Reason}")]
    public static partial void Waiting(this ILogger logger, string reason);

    [LoggerMessage(11030, LogLevel.Error, "Skipped {Record} in stage {Stage} ({Class}): {Reason}")]
    public static partial void RecordFailed(this ILogger logger, string record, string stage, string? @class, string reason);

    [LoggerMessage(
        11031,
        LogLevel.Warning,
        "Records skipped since the last warning: {Times}, the last one in stage {Stage}. errors.log.enable=true logs each with its cause"
    )]
    public static partial void RecordsSkipped(this ILogger logger, int times, string stage);

    [LoggerMessage(11040, LogLevel.Information, "{Method} {Path} by {User}")]
    public static partial void Changed(this ILogger logger, string method, string path, string user);
}
