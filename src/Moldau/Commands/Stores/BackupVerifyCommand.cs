using System.CommandLine;
using System.Text.Json.Nodes;
using Moldau.Commands.Storage;
using Moldau.ObjectStores;
using Moldau.Operations.Formats;
using Moldau.Output;
using Moldau.Restore;
using Moldau.Starting;

namespace Moldau.Commands.Stores;

/// <summary><c>moldau backup verify</c>.</summary>
internal static class BackupVerifyCommand
{
    private static readonly Option<bool> Quick = new("--quick")
    {
        Description = "Check only that the objects exist and have their size, without reading the records.",
    };

    public static Command Create()
    {
        var command = new Command(
            "verify",
            "Read a backup with all its restore points, and name what is missing, damaged or archived. Exits with 1 if anything is."
        )
        {
            BackupStores.From,
            Quick,
            BackupCommand.Config,
            StoreArguments.Set,
            BackupStores.Json,
        };
        command.SetAction(static (parsed, _) => RunAsync(parsed));
        return command.WithExamples(
            "moldau backup verify --from s3://bucket/prod",
            "moldau backup verify --from /mnt/store --quick --json"
        );
    }

    private static async Task<int> RunAsync(ParseResult parsed)
    {
        using var stores = new BackupStores(parsed, parsed.GetValue(BackupCommand.Config));
        using var signals = new StopSignals();
        var progress = new RestoreProgressDisplay(Console.Error, Terminal.IsInteractive, OfflineNode.Scheduler.Time);
        IObjectStore Open(string url) => new RetryingStore(stores.Open(url), OfflineNode.Scheduler, progress.Retrying);
        var audit = new BackupAudit(Open(stores.Url), Open, OfflineNode.Scheduler)
        {
            ReadsRecords = !parsed.GetValue(Quick),
            Progress = progress.Show,
        };
        AuditReport report;
        try
        {
            report = await audit.RunAsync(signals.Token);
        }
        finally
        {
            progress.End();
        }

        if (parsed.GetValue(BackupStores.Json))
            JsonText.Write(ToJson(report));
        else
            Write(report);
        return report.Problems.Count == 0 ? ExitCode.Success : ExitCode.Failure;
    }

    private static void Write(AuditReport report)
    {
        foreach (AuditProblem problem in report.Problems)
        {
            string?[] places =
            [
                problem.IsInNewest ? "the newest state" : null,
                problem.Points switch
                {
                    [] => null,
                    [var only] => $"the restore point {only}",
                    var all => $"{all.Count} restore points from {all[0]} to {all[^1]}",
                },
            ];
            string what = problem.Partition is null ? "" : $"{problem.Partition}, offsets {problem.From} to {problem.To - 1}, in ";
            Console.Out.WriteLine(Terminal.Printable($"Affects {what}{string.Join(" and ", places.OfType<string>())}: {problem.Reason}"));
        }

        Console.Out.WriteLine(
            $"Verified the newest state and {Numbers.Of(report.Points.Count, "restore point")}, and read "
                + $"{ByteSize.Text(report.ReadBytes)} of records. "
                + (report.Problems.Count == 0 ? "Nothing is missing." : $"Found {Numbers.Of(report.Problems.Count, "problem")}.")
        );
        // A backup that has ended long ago is intact too.
        if (report.Newest is { } newest)
            Console.Error.WriteLine(report.TimeDoubt ?? BackupCommand.Describe(newest));
    }

    private static JsonObject ToJson(AuditReport report) =>
        new()
        {
            ["intact"] = report.Problems.Count == 0,
            ["restorePoints"] = report.Points.Count,
            ["readBytes"] = report.ReadBytes,
            ["problems"] = JsonArrays.Of(report.Problems, static problem => new JsonObject
            {
                ["reason"] = problem.Reason,
                ["topic"] = problem.Partition?.Topic,
                ["partition"] = problem.Partition?.Partition,
                ["firstOffset"] = problem.Partition is null ? null : problem.From,
                ["lastOffset"] = problem.Partition is null ? null : problem.To - 1,
                ["inNewestState"] = problem.IsInNewest,
                ["restorePoints"] = JsonArrays.Of(problem.Points.Select(static point => $"{point}")),
            }),
        };
}
