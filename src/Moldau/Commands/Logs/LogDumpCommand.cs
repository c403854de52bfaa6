using System.CommandLine;
using Moldau.Commands.Storage;
using Moldau.Output;

namespace Moldau.Commands.Logs;

/// <summary><c>moldau log dump</c>.</summary>
internal static class LogDumpCommand
{
    private static readonly Argument<string[]> Paths = new("PATH")
    {
        Description = "Files, or folders with all files below them.",
        Arity = ArgumentArity.OneOrMore,
    };
    private static readonly Option<bool?> Records = new("--records")
    {
        Description =
            "Show records (or hide them, with --records false). By default, only records of the metadata log, its snapshots and internal topics are shown.",
    };
    private static readonly Option<bool> Deep = new("--deep")
    {
        Description = "Check the checksum of every batch and decompress its records.",
    };
    private static readonly Option<string?> Topic = new("--topic")
    {
        Description = "Decode records as those of this topic. Default: according to the name of the folder.",
        HelpName = "NAME",
    };
    private static readonly Option<bool> Json = new("--json") { Description = "Write one JSON object per line." };

    public static Command Create()
    {
        var command = new Command(
            "dump",
            "Print the contents of segments, indexes, snapshots, checkpoints and metadata files. Exit code 1 if a file is damaged."
        )
        {
            Paths,
            Records,
            Deep,
            Topic,
            Json,
        };
        command.SetAction(static parsed =>
            Run(
                parsed.GetValue(Paths)!,
                new DumpOptions(parsed.GetValue(Records), parsed.GetValue(Deep), parsed.GetValue(Topic)),
                parsed.GetValue(Json)
            )
        );
        return command.WithExamples(
            "moldau log dump data/orders-0",
            "moldau log dump --records data/orders-0/00000000000000000000.log",
            "moldau log dump data/__cluster_metadata-0 --json | jq 'select(.type == \"record\")'",
            "moldau log dump --deep data"
        );
    }

    private static int Run(string[] paths, DumpOptions options, bool json)
    {
        List<DataFile> found = [];
        foreach (string path in paths)
            found.AddRange(DataFile.Find(path));
        long total = found.Sum(static file => file.Bytes),
            done = 0;
        using IDumpOutput output = json ? new JsonDumpOutput() : new TableDumpOutput();
        // Without a redirection, the output itself shows the progress.
        var progress = new ProgressLine(
            "reading",
            Terminal.IsInteractive && Console.IsOutputRedirected ? Console.Error : null,
            OfflineNode.Scheduler.Time
        );
        var dump = new FileDump(OfflineNode.Files, options, output);
        foreach (DataFile file in found)
        {
            long before = done;
            dump.Write(file, bytes => progress.Show(before + bytes, total, file.Path));
            done += file.Bytes;
        }

        progress.End();
        return output.HasDamage ? ExitCode.Failure : ExitCode.Success;
    }
}

/// <summary>Represents the options of <c>log dump</c>.</summary>
/// <param name="Records">Whether to show records; null to show only records of internal topics and metadata.</param>
/// <param name="Deep">Whether to check checksums and decompress every batch.</param>
/// <param name="Topic">The topic of the records; null to use the name of the folder.</param>
internal sealed record DumpOptions(bool? Records, bool Deep, string? Topic);
