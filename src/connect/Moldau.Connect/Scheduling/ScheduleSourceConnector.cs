using System.Globalization;
using Moldau.Connect.Configuration;
using Moldau.Connect.Sources;

namespace Moldau.Connect.Scheduling;

/// <summary>Reads a topic of schedules, and writes each record to its target when it is due. It never writes to that topic.</summary>
internal sealed class ScheduleSourceConnector : SourceConnector
{
    public const string ClassName = "Moldau.Connect.ScheduleSourceConnector";

    private static readonly string[] OwnConsumerKeys =
    [
        "auto.",
        "enable.auto.",
        "fetch.",
        "group.",
        "isolation.",
        "max.partition.",
        "max.poll.",
    ];

    public override ConfigDef Config => ScheduleSettings.Keys;

    public override bool ProducesBytes => true;

    public override SourceTask CreateTask() => new ScheduleTask();

    public override bool? SupportsExactlyOnce(ConnectConfig config) => true;

    public override ValueTask<IReadOnlyList<ConfigProblem>> ValidateAsync(
        ConnectConfig config,
        IConnectorContext context,
        CancellationToken cancellation
    ) => new([.. ScheduleSettings.Of(config).FindProblems(), .. FindIneffective(config)]);

    public override IReadOnlyList<IReadOnlyDictionary<string, string>> TaskConfigs(ConnectConfig config, int tasksMax)
    {
        var task = new Dictionary<string, string>(config.Originals)
        {
            [ScheduleSettings.TasksKey] = tasksMax.ToString(CultureInfo.InvariantCulture),
        };
        return [.. Enumerable.Repeat(task, tasksMax)];
    }

    public override ValueTask<bool> AlterOffsetsAsync(
        ConnectConfig config,
        IConnectorContext context,
        IReadOnlyList<SourcePosition> offsets,
        CancellationToken cancellation
    )
    {
        foreach (SourcePosition position in offsets.Where(static each => each.Offset is not null))
            ScheduleProgress.Parse(position.Offset!);
        return new(true);
    }

    private static IEnumerable<ConfigProblem> FindIneffective(ConnectConfig config) =>
        from key in config.Originals.Keys
        where OwnConsumerKeys.Any(own => key.StartsWith($"consumer.override.{own}", StringComparison.Ordinal))
        select new ConfigProblem(key, "this key has no effect, because the connector decides how it reads its schedules", IsWarning: true);
}
