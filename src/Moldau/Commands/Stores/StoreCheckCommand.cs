using System.CommandLine;
using Moldau.Commands.Storage;
using Moldau.ObjectStores;
using Moldau.Operations.Formats;
using Moldau.Output;
using Moldau.Starting;

namespace Moldau.Commands.Stores;

/// <summary><c>moldau store check</c>.</summary>
internal static class StoreCheckCommand
{
    private static readonly Option<bool> Json = new("--json") { Description = "Write JSON." };

    public static Command Create()
    {
        var command = new Command(
            "check",
            "Write, read, list and delete a few objects, and say what works. Exit code 1 if something does not."
        )
        {
            StoreArguments.Url,
            StoreArguments.Config,
            StoreArguments.Set,
            Json,
        };
        command.SetAction(static (parsed, _) => RunAsync(parsed));
        return command.WithExamples(
            "moldau store check /mnt/store",
            "moldau store check s3://bucket/prod",
            "moldau store check --config server.properties"
        );
    }

    private static async Task<int> RunAsync(ParseResult parsed)
    {
        using var signals = new StopSignals();
        using IObjectStore store = StoreArguments.Open(parsed);
        List<CheckedStep> steps = await StoreCheck.RunAsync(store, OfflineNode.Scheduler, signals.Token).ToListAsync(signals.Token);
        var listing = new Listing(new("Step", "step"), new("Works", "works"), new("Time (ms)", "timeMs", true));
        foreach (CheckedStep step in steps)
            listing.Add(step.Name, step.Failure is null, (long)step.Took.TotalMilliseconds);
        listing.Write(parsed.GetValue(Json));
        List<CheckedStep> failed = steps.FindAll(static step => step.Failure is not null);
        foreach (CheckedStep step in failed)
            Terminal.Error($"{step.Name}: {step.Failure!.Message}");
        if (failed.Count > 0)
            return Failures.CodeOf(failed[0].Failure!);
        Console.Error.WriteLine(Terminal.Printable($"The object store {store.Address} does all that a node needs."));
        return ExitCode.Success;
    }
}
