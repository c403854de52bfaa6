using Moldau.Operations.Connectors;
using Moldau.Operations.Diagnosing.Observing;
using Moldau.Operations.Formats;

namespace Moldau.Operations.Diagnosing.Rules;

/// <summary>Finds connectors whose tasks do not run, slots of PostgreSQL that hold back its WAL, and tables that it does not send.</summary>
internal static class ConnectorRules
{
    // PostgreSQL's default max_wal_size. Volumes are sized for that, and a slot has no limit by default.
    private const long RetainedWalBytesMax = 1L << 30;

    public static IEnumerable<Finding> Apply(Evidence evidence) =>
        (evidence.Connectors ?? [])
            .SelectMany(connector =>
                (Finding?[])[OfTasks(connector, evidence), OfSlot(connector, evidence), OfPublication(connector, evidence)]
            )
            .OfType<Finding>();

    /// <summary>Returns whether a group is that of a sink with a finding of its own. Each retry of its tasks leaves the group.</summary>
    public static bool ExplainsRebalances(Evidence evidence, string group) =>
        (evidence.Connectors ?? []).Any(connector => group == connector.Group && Troubled(connector) is not null);

    // Between two failures a task is running, and keeps the cause until it has made progress.
    private static JobStatus? Troubled(ConnectorStatus connector) =>
        connector.Worst.State == "FAILED"
            ? connector.Worst
            : connector.Jobs.FirstOrDefault(static job => job is { State: "RESTARTING" or "RUNNING", Cause.Length: > 0 });

    private static Finding? OfTasks(ConnectorStatus connector, Evidence evidence) =>
        Troubled(connector) switch
        {
            { State: "FAILED" } job => new(
                RuleNames.ConnectorFailed,
                Severity.Critical,
                Subject.Connector(connector.Name),
                $"Connector {connector.Name} has failed in its {(job.Task is null ? "own instance" : job.Name)}: {job.Cause}",
                [
                    new(
                        $"Remove the cause. Then send POST /{ConnectApi.PathOf(connector.Name, "restart")}?includeTasks=true&onlyFailed=true.",
                        Describe(connector, evidence)
                    ),
                ]
            ),
            { } job => new(
                RuleNames.ConnectorRetrying,
                Severity.Warning,
                Subject.Connector(connector.Name),
                $"Connector {connector.Name} waits in its {(job.Task is null ? "own instance" : job.Name)}. {job.Cause}",
                [new("Remove the cause. It then continues by itself.", Describe(connector, evidence))]
            ),
            _ => null,
        };

    // A task that does not run cannot measure its slot, and that is when the slot grows.
    private static Finding? OfSlot(ConnectorStatus connector, Evidence evidence)
    {
        long retained = connector.Tasks.Select(static task => task.Gauges.GetValueOrDefault("retained_wal_bytes")).DefaultIfEmpty().Max();
        bool rests =
            connector.Worst.State is "FAILED" or "PAUSED" or "STOPPED" || connector.Worst is { State: "RESTARTING", Cause.Length: > 0 };
        if (
            connector.Class.Length == 0
            || !DebeziumKeys.Class.EndsWith(connector.Class, StringComparison.Ordinal)
            || (!rests && retained < RetainedWalBytesMax)
        )
            return null;
        string slot = connector.Config.GetValueOrDefault("slot.name") ?? "debezium";
        return new(
            RuleNames.ConnectorSlot,
            connector.IsStopped ? Severity.Notice : Severity.Warning,
            Subject.Connector(connector.Name),
            rests
                ? $"Connector {connector.Name} does not read its slot {slot}. Unless another connector does, PostgreSQL keeps all new WAL for it."
                : $"The slot {slot} of connector {connector.Name} holds back {Numbers.Of(retained >> 20)} MiB of WAL in PostgreSQL.",
            [
                new(
                    "Let the connector run and catch up. A snapshot or a long transaction holds the slot until it ends.",
                    Describe(connector, evidence)
                ),
                new(
                    "To give it up, delete the connector and call pg_drop_replication_slot. max_slot_wal_keep_size limits what a slot can hold."
                ),
            ]
        );
    }

    private static Finding? OfPublication(ConnectorStatus connector, Evidence evidence) =>
        connector.Tasks.Sum(static task => task.Gauges.GetValueOrDefault("unpublished_tables")) is > 0 and var tables
            ? new(
                RuleNames.ConnectorUnpublished,
                Severity.Warning,
                Subject.Connector(connector.Name),
                $"Connector {connector.Name} gets no changes of {Numbers.Of(tables, "table")} that it should capture. Its worker's log has the names.",
                [new("Add them to the publication, and take a snapshot for the changes that were missed.", Describe(connector, evidence))]
            )
            : null;

    private static ShellCommand Describe(ConnectorStatus connector, Evidence evidence) =>
        ShellCommand.Of("connector describe", connector.Name).With("--connect", evidence.Options.Connect!.Address);
}
