using System.CommandLine;
using System.Text.Json.Nodes;
using Moldau.Operations;
using Moldau.Operations.Formats;
using Moldau.Output;
using Moldau.Protocol.Batches.Golden;
using Moldau.Protocol.Golden;

namespace Moldau.Commands.Protocol;

/// <summary><c>moldau protocol verify</c>.</summary>
internal static class ProtocolVerifyCommand
{
    private static readonly Argument<string> Folder = new("FOLDER") { Description = "A folder with .jsonl or .jsonl.gz files." };
    private static readonly Option<bool> Json = new("--json") { Description = "Write JSON." };

    public static Command Create()
    {
        var command = new Command(
            "verify",
            "Encode and decode messages and compare them with the bytes in golden files. Exit code 1 if any differ."
        )
        {
            Folder,
            Json,
        };
        command.SetAction(Run);
        return command.WithExamples("moldau protocol verify golden");
    }

    private static int Run(ParseResult parsed)
    {
        string folder = parsed.GetValue(Folder)!;
        if (!Directory.Exists(folder))
            throw new UsageException($"{folder}: no such folder");
        var verifier = new GoldenVerifier();
        new BatchGoldenVerifier().AddTo(verifier);
        GoldenReport report = verifier.Run(folder);
        if (report.Files.Count == 0)
            throw new UsageException($"{folder}: contains no .jsonl files");
        var listing = new Listing(
            new("File", "file"),
            new("Right", "right", true),
            new("Wrong", "wrong", true),
            new("Not checked", "unchecked", true)
        );
        foreach (GoldenCount file in report.Files)
            listing.Add(file.File, file.Right, file.Wrong, file.Unknown);
        if (parsed.GetValue(Json))
        {
            JsonText.Write(
                new JsonObject
                {
                    ["right"] = report.Right,
                    ["wrong"] = report.Wrong,
                    ["files"] = listing.ToJson(),
                    ["faults"] = JsonArrays.Of(report.Faults),
                }
            );
        }
        else
        {
            foreach (string fault in report.Faults)
                Console.Error.WriteLine(fault);
            listing.WriteText();
            Console.Out.WriteLine($"{report.Right} right, {report.Wrong} wrong");
        }

        return report.Wrong == 0 ? ExitCode.Success : ExitCode.Failure;
    }
}
