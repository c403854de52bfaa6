using Microsoft.Extensions.Logging;

namespace Moldau.Broker;

/// <summary>Defines the log messages about dynamic and inherited configuration.</summary>
internal static partial class ConfigurationLogMessages
{
    [LoggerMessage(40, LogLevel.Warning, "Ignoring a dynamic configuration: {Reason}")]
    public static partial void ConfigIgnored(this ILogger logger, string reason);

    [LoggerMessage(41, LogLevel.Information, "Logger {Name} has the level {Level}")]
    public static partial void LoggerLevelChanged(this ILogger logger, string name, string level);

    [LoggerMessage(42, LogLevel.Warning, "{Resource}: {Key} has the invalid value '{Value}': {Reason}. {Consequence}: {Remedy}")]
    public static partial void ConfigUnreadable(
        this ILogger logger,
        string resource,
        string key,
        string value,
        string reason,
        string consequence,
        string remedy
    );

    [LoggerMessage(43, LogLevel.Warning, "Dynamic configuration is {Note}")]
    public static partial void ConfigWithoutEffect(this ILogger logger, string note);

    [LoggerMessage(
        44,
        LogLevel.Error,
        "A part of the node keeps its configuration, because it cannot apply the new dynamic one. Correct or delete the value"
    )]
    public static partial void ConfigNotApplied(this ILogger logger, Exception failure);

    [LoggerMessage(45, LogLevel.Warning, "{Resource}: {Note}")]
    public static partial void ConfigLimited(this ILogger logger, string resource, string note);

    [LoggerMessage(
        4763,
        LogLevel.Warning,
        "{Given} is not in force, because the cluster has stored {Stored}. If the node's value is the right one, run '{Command}'"
    )]
    public static partial void ConfigOverridden(this ILogger logger, string given, string stored, string command);

    [LoggerMessage(4760, LogLevel.Information, "Broker {NodeId} uses settings that it has inherited from its cluster: {Settings}")]
    public static partial void SettingsInherited(this ILogger logger, int nodeId, string settings);

    [LoggerMessage(
        4761,
        LogLevel.Warning,
        "Broker {NodeId} starts without settings of its cluster ({Group}), and tries them again at its next start: {Reason}"
    )]
    public static partial void InheritedSettingsUnused(this ILogger logger, int nodeId, string group, string reason);

    [LoggerMessage(
        4762,
        LogLevel.Warning,
        "Broker {NodeId} cannot inherit settings of its cluster ({Groups}): {Reason}. Copy them into its configuration, or restart it before it has replicas"
    )]
    public static partial void SettingsNotLearned(this ILogger logger, int nodeId, string groups, string reason);
}
