using System.CommandLine;
using Moldau.Operations;
using Moldau.Operations.Formats;
using Moldau.Operations.Registries;
using Moldau.Output;

namespace Moldau.Commands.Schemas;

/// <summary><c>moldau schema level</c>.</summary>
internal static class SchemaLevelCommand
{
    private static readonly Argument<string?> Subject = new("SUBJECT")
    {
        Description = "The subject. Without one, the level is that of all subjects that have none of their own.",
        Arity = ArgumentArity.ZeroOrOne,
    };
    private static readonly Option<string?> Set = new("--set")
    {
        Description = $"Set the level: {string.Join(", ", CompatibilityNames.All)}.",
        HelpName = "LEVEL",
    };
    private static readonly Option<bool> Reset = new("--reset") { Description = "Delete the level, so that the general one applies." };

    public static Command Create()
    {
        Set.AcceptOnlyFromAmong(StringComparer.OrdinalIgnoreCase, CompatibilityNames.All);
        return RegistrySession
            .SetAction(new Command("level", "Show or set the compatibility level of schemas.") { Subject, Set, Reset }, RunAsync)
            .WithExamples("moldau schema level", "moldau schema level orders-value --set full", "moldau schema level orders-value --reset");
    }

    private static async Task<int> RunAsync(RegistrySession session)
    {
        string? subject = session.Parsed.GetValue(Subject),
            level = session.Parsed.GetValue(Set);
        bool resets = session.Parsed.GetValue(Reset);
        if (level is not null && resets)
            throw new UsageException("--set and --reset exclude each other");
        // A registry answers that the subject is missing if it only has no level of its own.
        if (level is not null || (resets && (subject is null || (await session.Registry.LevelAsync(subject)).IsOwn)))
            await session.Registry.SetLevelAsync(subject, level?.ToUpperInvariant());
        (string current, bool isOwn) = await session.Registry.LevelAsync(subject);
        var listing = new Listing(new("Subject", "subject"), new("Level", "level"), new("Set for", "source"));
        listing.Add(subject, current.ToLowerInvariant(), subject is not null && isOwn ? "subject" : "registry");
        listing.Write(session.Json);
        return ExitCode.Success;
    }
}
