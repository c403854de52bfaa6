using System.CommandLine;
using System.Text.Json.Nodes;
using Moldau.Commands.Storage;
using Moldau.Operations;
using Moldau.Operations.Formats;
using Moldau.Output;
using Moldau.Runtime.Files;
using Moldau.Storage.Verification;

namespace Moldau.Commands.Logs;

/// <summary><c>moldau log verify</c>.</summary>
internal static class LogVerifyCommand
{
    private static readonly Argument<string[]> Directories = new("DIR")
    {
        Description = "The log directories of a node that is not running.",
        Arity = ArgumentArity.OneOrMore,
    };
    private static readonly Option<string?> ClusterId = new("--cluster-id") { Description = "The expected cluster id.", HelpName = "ID" };
    private static readonly Option<bool> Deep = new("--deep") { Description = "Also decompress every batch." };
    private static readonly Option<bool> Json = new("--json") { Description = "Write JSON." };

    public static Command Create()
    {
        var command = new Command(
            "verify",
            "Search log directories for damage and show how the next start would repair it. Changes nothing. Exit code 1 if there is damage, 3 if the node is running."
        )
        {
            Directories,
            ClusterId,
            Deep,
            Json,
        };
        command.SetAction(static (parsed, _) => RunAsync(parsed));
        return command.WithExamples("moldau log verify /var/lib/moldau", "moldau log verify /disk1/data /disk2/data --json | jq .damages");
    }

    private static async Task<int> RunAsync(ParseResult parsed)
    {
        string[] directories = [.. parsed.GetValue(Directories)!.Select(Path.GetFullPath)];
        foreach (string directory in directories)
        {
            if (!Directory.Exists(directory))
                throw new UsageException($"{directory}: no such folder");
        }

        VerifyReport report;
        try
        {
            report = await VerifyAsync(directories, parsed.GetValue(ClusterId), parsed.GetValue(Deep));
        }
        catch (DiskException running) when (running.Failure == DiskFailure.Taken)
        {
            Terminal.Error($"{running.Message}. Stop the node first: files that are being written look damaged.");
            return ExitCode.Configuration;
        }

        if (parsed.GetValue(Json))
            JsonText.Write(ToJson(report));
        else
            Write(report);
        return report.HasDamage ? ExitCode.Failure : ExitCode.Success;
    }

    private static async Task<VerifyReport> VerifyAsync(string[] directories, string? clusterId, bool deep)
    {
        long total = directories.Sum(static directory =>
            new DirectoryInfo(directory)
                .EnumerateFiles("*.log", SearchOption.AllDirectories)
                .Sum(static file => file.Exists ? file.Length : 0)
        );
        var line = new ProgressLine("verifying", Terminal.IsInteractive ? Console.Error : null, OfflineNode.Scheduler.Time);
        VerifyReport report = await LogDirectoryVerifier.RunAsync(
            OfflineNode.Files,
            directories,
            OfflineNode.Scheduler,
            clusterId,
            deep,
            new VerifyProgressLine(line, total)
        );
        line.End();
        return report with
        {
            Findings = [.. PromisedMetadata.FindLosses(OfflineNode.Files, directories, report.Findings), .. report.Findings],
        };
    }

    private static void Write(VerifyReport report)
    {
        var damages = new Listing(
            new("File", "file"),
            new("Byte", "position", true),
            new("Damage", "problem"),
            new("At a start", "recovery")
        );
        var notes = new Listing(new("File", "file"), new("Note", "what"), new("At a start", "recovery"));
        foreach (Finding finding in report.Findings)
        {
            if (finding.IsDamage)
                damages.Add(finding.Damage.Path, finding.Damage.Position, finding.Damage.Problem, finding.Recovery);
            else
                notes.Add(finding.Damage.Path, finding.Damage.Problem, finding.Recovery);
        }

        if (damages.Count > 0)
            damages.WriteText();
        if (notes.Count > 0)
            notes.WriteText();
        foreach (LogLoss loss in report.Losses)
            Console.Out.WriteLine($"{loss.Partition} ends at offset {loss.EndOffset} and after a start at {loss.EndOffsetAfter}");
        foreach (string message in report.StartMessages)
            Console.Out.WriteLine($"A start would say: {message}");
        Console.Out.WriteLine(
            $"{Numbers.Count(report.Partitions, "log")}, {Numbers.Count(report.Segments, "segment")}, {Numbers.Count(report.Bytes, "byte")}: {(damages.Count == 0 ? "no damage" : Numbers.Count(damages.Count, "damage"))}"
        );
    }

    private static JsonObject ToJson(VerifyReport report) =>
        new()
        {
            ["directories"] = report.Directories,
            ["partitions"] = report.Partitions,
            ["segments"] = report.Segments,
            ["bytes"] = report.Bytes,
            ["damages"] = JsonArrays.Of(report.Findings.Where(static finding => finding.IsDamage), ToJson),
            ["notes"] = JsonArrays.Of(report.Findings.Where(static finding => !finding.IsDamage), ToJson),
            ["losses"] = JsonArrays.Of(report.Losses, ToJson),
            ["startMessages"] = JsonArrays.Of(report.StartMessages),
        };

    private static JsonObject ToJson(LogLoss loss) =>
        new()
        {
            ["topic"] = loss.Partition.Topic,
            ["partition"] = loss.Partition.Partition,
            ["endOffset"] = loss.EndOffset,
            ["endOffsetAfterStart"] = loss.EndOffsetAfter,
        };

    private static JsonObject ToJson(Finding finding) =>
        new()
        {
            ["file"] = finding.Damage.Path,
            ["position"] = finding.Damage.Position,
            ["problem"] = finding.Damage.Problem,
            ["outcome"] = finding.Outcome.ToString().ToLowerInvariant(),
            ["recovery"] = finding.Recovery,
            ["lengthAfterStart"] = finding.LengthAfter,
        };

    private sealed class VerifyProgressLine(ProgressLine line, long total) : IProgress<VerifyProgress>
    {
        public void Report(VerifyProgress value) => line.Show(value.Bytes, total, value.Path);
    }
}
