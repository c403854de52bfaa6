using Moldau.Operations.Connectors;
using Moldau.Operations.Diagnosing.Observing;
using Moldau.Operations.Formats;

namespace Moldau.Operations.Diagnosing.Rules;

/// <summary>Finds connectors whose tasks do not run, slots of PostgreSQL that hold back its WAL, incomplete tables, and undelivered schedules.</summary>
internal static class ConnectorRules
{
    // PostgreSQL's default max_wal_size. Volumes are sized for that, and a slot has no limit by default.
    private const long RetainedWalBytesMax = 1L << 30;
    private const int NamedTablesMax = 10;

    public static IEnumerable<Finding> Apply(Evidence evidence) =>
        (evidence.Connectors ?? [])
            .SelectMany(connector =>
                (Finding?[])
                    [
                        OfTasks(connector, evidence),
                        OfSlot(connector, evidence),
                        OfTables(connector, evidence),
                        OfSchedules(connector, evidence),
                        SinkRules.OfMissedRecords(connector, evidence) ?? SinkRules.OfSkippedRecords(connector, evidence),
                    ]
            )
            .OfType<Finding>();

    /// <summary>Returns whether a group is that of a sink with a finding of its own. Each retry of its tasks leaves the group.</summary>
    public static bool ExplainsRebalances(Evidence evidence, string group) =>
        (evidence.Connectors ?? []).Any(connector => group == connector.Group && Troubled(connector) is not null);

    // Between two failures a task is running, and keeps the cause until it has made progress.
    private static JobStatus? Troubled(ConnectorStatus connector) =>
        connector.Worst.State == "FAILED"
            ? connector.Worst
            : connector.Jobs.FirstOrDefault(static job =>
                job is { State: "RESTARTING" or "RUNNING", Cause.Length: > 0 } && !SinkRules.SkipsAll(job)
            );

    private static Finding? OfTasks(ConnectorStatus connector, Evidence evidence) =>
        Troubled(connector) switch
        {
            { State: "FAILED" } job => new(
                RuleNames.ConnectorFailed,
                Severity.Critical,
                Subject.Connector(connector.Name),
                $"Connector {connector.Name} has failed in its {(job.Task is null ? "own instance" : job.Name)}: {job.Cause}",
                [
                    new("Remove the cause.", Describe(connector, evidence)),
                    new(
                        "Then restart the connector.",
                        ShellCommand.Of("connector restart", connector.Name).With("--connect", evidence.Options.Connect!.Address)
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
        if (!DebeziumKeys.IsClass(connector.Class) || (!rests && retained < RetainedWalBytesMax))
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

    private static Finding? OfTables(ConnectorStatus connector, Evidence evidence)
    {
        TableState[] tables = [.. connector.Tables.Where(static table => table.State == TableState.Incomplete)];
        if (tables is not [var first, ..])
            return null;
        string names =
            string.Join(", ", tables.Take(NamedTablesMax).Select(static table => table.Name))
            + (tables.Length > NamedTablesMax ? ", …" : "");
        return new(
            RuleNames.ConnectorIncomplete,
            Severity.Critical,
            Subject.Connector(connector.Name),
            $"Connector {connector.Name} cannot keep {Numbers.Of(tables.Length, "table")} complete: {names}. {first.Name}: {first.Cause}",
            [
                new(
                    "Remove the cause of each table. Where the connector can fill the gap, it then does so by itself.",
                    Describe(connector, evidence)
                ),
            ]
        );
    }

    private static Finding? OfSchedules(ConnectorStatus connector, Evidence evidence)
    {
        long endangered = connector.Tasks.Sum(static task => task.Gauges.GetValueOrDefault("endangered_schedules"));
        long dead = connector.Tasks.Sum(static task => task.Gauges.GetValueOrDefault("dead_schedules"));
        if (endangered + dead == 0)
            return null;
        string topic = connector.Config.GetValueOrDefault("schedules.dead.letter.topic") is [_, ..] named
            ? named
            : $"dlq.{connector.Config.GetValueOrDefault("schedules.topic")}";
        Remedy prevent = new(
            "The log of its worker has the reasons. Raise retention.ms of the topic of schedules, or correct schedules.targets.",
            Describe(connector, evidence)
        );
        Remedy inspect = new("The dead letters have the reasons.", ShellCommand.Of("dlq list", topic));
        return new(
            RuleNames.ConnectorSchedules,
            endangered > 0 ? Severity.Warning : Severity.Notice,
            Subject.Connector(connector.Name),
            endangered > 0
                ? $"Connector {connector.Name} has {Numbers.Of(endangered, "pending schedule")} that it will probably not deliver."
                : $"Connector {connector.Name} could not deliver {Numbers.Of(dead, "schedule")} since its tasks started.",
            [endangered > 0 ? prevent : inspect]
        );
    }

    private static ShellCommand Describe(ConnectorStatus connector, Evidence evidence) =>
        ShellCommand.Of("connector describe", connector.Name).With("--connect", evidence.Options.Connect!.Address);
}
