using Moldau.Connect.Configuration;

namespace Moldau.Connect.Hosting.Configuration;

/// <summary>Represents the keys that the worker reads from every connector. Immutable.</summary>
internal sealed class CommonSettings(ConnectConfig config)
{
    public string Name { get; } = config.GetString("name");

    public int TasksMax { get; } = config.GetInt("tasks.max");

    public bool EnforcesTasksMax { get; } = config.GetBoolean("tasks.max.enforce");

    public bool ToleratesErrors { get; } = config.GetString("errors.tolerance") == "all";

    public bool LogsErrors { get; } = config.GetBoolean("errors.log.enable");

    /// <summary>Gets whether the log says which record has failed.</summary>
    public bool LogsPositions { get; } = config.GetBoolean("errors.log.include.messages");

    public TimeSpan RetryDelayMax { get; } = TimeSpan.FromMilliseconds(config.GetInt("errors.retry.delay.max.ms"));
}
