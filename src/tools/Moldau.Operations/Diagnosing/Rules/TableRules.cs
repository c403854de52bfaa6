using Moldau.DataFiles;
using Moldau.Operations.Alerts;
using Moldau.Operations.Diagnosing.Observing;
using Moldau.Operations.Formats;
using Moldau.Operations.Tables;
using Moldau.Tables;

namespace Moldau.Operations.Diagnosing.Rules;

/// <summary>Finds tables that are not written, fall behind or lack records of their topic, and changes that were ignored.</summary>
internal static class TableRules
{
    private const double RetentionShare = 0.75;

    // A gap or an ignored change can stay for good. After this time somebody has seen it.
    private const long RecentMs = 24 * 3_600_000;

    public static IEnumerable<Finding> Apply(Evidence evidence) => evidence.Tables is { } tables ? Of(evidence, tables) : [];

    private static IEnumerable<Finding> Of(Evidence evidence, WatchedTables tables) =>
        tables
            .All.SelectMany(table =>
                (Finding?[])[OfProgress(evidence, table, tables.Workers), OfGaps(evidence, table), OfErrors(table), OfOwner(table)]
            )
            .Concat(tables.Ignored.Select(ignored => OfIgnored(evidence, ignored)))
            .OfType<Finding>();

    private static Finding? OfProgress(Evidence evidence, TableDescription table, int? workers)
    {
        (TableDefinition definition, TableStatus status) = table;
        if (status.State == TableState.Unattended || (status.State == TableState.Pending && workers == 0))
            return Unattended(evidence, table, workers);
        if (status.Problem is { Cause: TableFailure.Access } loss && !definition.IsPaused)
            return WithoutAccess(evidence, table, loss);
        if (status.Problem is { } problem && status.State != TableState.Paused)
            return Failing(evidence, table, problem);
        bool isLate =
            status.State != TableState.Paused && SharedAlerts.TableBehind.IsRaisedBy((status.Lag - definition.CommitInterval).TotalSeconds);
        if (!isLate && Threat(evidence, table) is null)
            return null;
        return Delayed(
            evidence,
            table,
            RuleNames.TableBehind,
            $"is {(status.State == TableState.Paused ? "paused, and " : "")}{Numbers.Duration((long)status.Lag.TotalSeconds)} behind: "
                + $"it lacks {Numbers.Of(status.LagRecords, "record")} of {definition.Topic}.",
            status.State == TableState.Paused
                ? new Remedy("Resume it.", ShellCommand.Of("table resume", definition.Name))
                : new Remedy(
                    "A new table needs time for the old records. If the lag does not fall, give its worker fewer tables by starting another one.",
                    Describe(table)
                )
        );
    }

    private static Finding Unattended(Evidence evidence, TableDescription table, int? workers) =>
        Delayed(
            evidence,
            table,
            RuleNames.TableUnattended,
            table.Status.Reported is { } last
                ? $"has no worker: {table.Status.Owner} last reported {Phrases.Time(evidence.NowMs - last.ToUnixTimeMilliseconds())} ago."
                : "has no worker, and has never had one.",
            new Remedy(workers > 0 ? "Workers run, but publish no status. Their logs say why." : TableWorkerGroup.HowToStart)
        );

    private static Finding WithoutAccess(Evidence evidence, TableDescription table, TableProblem loss) =>
        Delayed(
            evidence,
            table,
            RuleNames.TableAccessLost,
            $"has been paused for {Phrases.Time(evidence.NowMs - loss.Since.ToUnixTimeMilliseconds())}: its owner {table.Definition.Owner} may not read {table.Definition.Topic}.",
            new Remedy(
                "Allow the owner to read the topic again, or give the table another one with 'moldau table alter NAME --owner USER'. It then continues by itself.",
                Describe(table)
            )
        );

    private static Finding? OfOwner(TableDescription table) =>
        table.Status.OwnerUnchecked is { } reason
            ? Found(
                table,
                RuleNames.TableOwnerUnchecked,
                Severity.Notice,
                $"would keep running if its owner lost access to {table.Definition.Topic}: {reason}.",
                new Remedy("Give the workers describe on the cluster, and the owner an ACL with read on the topic.", Describe(table))
            )
            : null;

    private static Finding? OfIgnored(Evidence evidence, IgnoredChange ignored) =>
        evidence.NowMs - ignored.Noticed.ToUnixTimeMilliseconds() < RecentMs
            ? new Finding(
                RuleNames.TableChangeIgnored,
                Severity.Warning,
                Subject.Table(ignored.Table),
                $"A change of the table {ignored.Table}, at offset {ignored.Offset} of {TableAdmin.DefinitionTopic}, is ignored: {ignored.Reason}.",
                [
                    new Remedy(
                        "If it was intended, repeat it with 'moldau table' of this version. Otherwise check who may write the topic.",
                        ShellCommand.Of("acl list").With("--applies-to", $"topic:{TableAdmin.DefinitionTopic}")
                    ),
                ]
            )
            : null;

    private static Finding Failing(Evidence evidence, TableDescription table, TableProblem problem) =>
        Delayed(
            evidence,
            table,
            RuleNames.TableFailing,
            $"has been {(table.Status.State is TableState.Failing or TableState.Stalled ? TableFacts.Word(table.Status.State) : "hindered")} on {table.Status.Owner} for "
                + $"{Phrases.Time(evidence.NowMs - problem.Since.ToUnixTimeMilliseconds())}: {problem.Message.TrimEnd('.')}.",
            new Remedy(
                problem.Cause switch
                {
                    TableFailure.NotAllowed =>
                        "Allow the place on all workers (--tables, moldau.tables.places), or create the table in one that is.",
                    TableFailure.Store => "Try the place from the worker's machine with 'moldau store check'. The worker keeps trying.",
                    TableFailure.Catalog => "Check the catalog, and the keys moldau.tables.catalog.* of the worker. It keeps trying.",
                    TableFailure.Registry => "Check the registry, and the keys moldau.tables.registry.* of the worker. It keeps trying.",
                    _ => "Remove the cause; the worker keeps trying, and its log has the details.",
                },
                Describe(table)
            )
        );

    private static Finding Delayed(Evidence evidence, TableDescription table, string rule, string text, Remedy remedy)
    {
        if (Threat(evidence, table) is not { } retentionMs)
            return Found(table, rule, Severity.Warning, text, remedy);
        return Found(
            table,
            rule,
            Severity.Critical,
            $"{text} Retention is about to delete records that it lacks ({TopicKeys.RetentionMs}={retentionMs}).",
            remedy,
            new Remedy(
                "Keep the records for longer, until the table has caught up.",
                ShellCommand.Of("topic alter", table.Definition.Topic).With("--config", $"{TopicKeys.RetentionMs}={4 * retentionMs}")
            )
        );
    }

    // Returns the retention of a topic whose unwritten records are close to it. They have aged further since the last report.
    private static long? Threat(Evidence evidence, TableDescription table) =>
        table.Status is { LagRecords: > 0, Reported: { } reported } status
        && evidence.Settings.GetValueOrDefault((table.Definition.Topic, TopicKeys.CleanupPolicy)) is not "compact"
        && evidence.Number(table.Definition.Topic, TopicKeys.RetentionMs) is > 0 and long retentionMs
        && status.Lag.TotalMilliseconds + evidence.NowMs - reported.ToUnixTimeMilliseconds() > retentionMs * RetentionShare
            ? retentionMs
            : null;

    private static Finding? OfGaps(Evidence evidence, TableDescription table) =>
        table.Status.Gaps is [.., var latest]
            ? Found(
                table,
                RuleNames.TableGaps,
                evidence.NowMs - latest.Noticed.ToUnixTimeMilliseconds() < RecentMs ? Severity.Warning : Severity.Notice,
                $"differs from its topic in {Numbers.Of(table.Status.GapCount, "place")}. The latest: {latest}.",
                new Remedy(
                    latest.Kind switch
                    {
                        GapKind.KeyMoved => "Produce the current record of such keys again, and keep each key in one partition.",
                        GapKind.KeyChangedEarly => "Have Debezium take a snapshot of those rows, such as an incremental one.",
                        GapKind.TruncationSkipped =>
                            "Delete the rows of that database table with a query engine, or write the topic to a new destination.",
                        _ => "Tell the readers of the table, and keep records in the topic for longer than a worker may be away.",
                    },
                    Describe(table)
                )
            )
            : null;

    private static Finding? OfErrors(TableDescription table) =>
        table.Status.ErrorRows > 0
            ? Found(
                table,
                RuleNames.TableErrorRows,
                table.Status.ErrorRows > table.Status.Rows ? Severity.Warning : Severity.Notice,
                $"lacks {Numbers.Of(table.Status.ErrorRows, "record")} that did not fit its columns, and has {Numbers.Of(table.Status.Rows, "row")}.",
                new Remedy($"Query the table {table.Definition.ErrorDestination}, which has their bytes and the reasons.", Describe(table)),
                new Remedy("Replay them when the cause is fixed.", ShellCommand.Of("table retry", table.Definition.Name))
            )
            : null;

    private static ShellCommand Describe(TableDescription table) => ShellCommand.Of("table describe", table.Definition.Name);

    private static Finding Found(TableDescription table, string rule, Severity severity, string text, params Remedy[] remedies) =>
        new(rule, severity, Subject.Table(table.Definition.Name), $"Table {table.Definition.Name} {text}", remedies);
}
