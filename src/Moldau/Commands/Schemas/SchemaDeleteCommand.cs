using System.CommandLine;
using Moldau.Client.Schemas;
using Moldau.Operations.Formats;
using Moldau.Output;

namespace Moldau.Commands.Schemas;

/// <summary><c>moldau schema delete</c>.</summary>
internal static class SchemaDeleteCommand
{
    /// <summary>The codes for subjects and versions that are deleted already, but not permanently.</summary>
    private const int SubjectIsDeleted = 40404,
        VersionIsDeleted = 40406;

    private static readonly Argument<string> Subject = new("SUBJECT") { Description = "The subject." };
    private static readonly Argument<string?> Version = new("VERSION")
    {
        Description = "Only this version.",
        Arity = ArgumentArity.ZeroOrOne,
    };
    private static readonly Option<bool> Permanent = new("--permanent")
    {
        Description = "Delete the schema itself too: records that were written with it cannot be read any more.",
    };

    public static Command Create() =>
        RegistrySession
            .SetAction(
                new Command(
                    "delete",
                    "Delete a subject or a version. Producers cannot use it any more, but records that were written with it can be read."
                )
                {
                    Subject,
                    Version,
                    Permanent,
                    DryRun.Option,
                },
                RunAsync
            )
            .WithExamples(
                "moldau schema delete orders-value 3",
                "moldau schema delete orders-value --dry-run",
                "moldau schema delete orders-value --permanent"
            );

    private static async Task<int> RunAsync(RegistrySession session)
    {
        string subject = session.Parsed.GetValue(Subject)!;
        string? version = session.Parsed.GetValue(Version);
        bool isPermanent = session.Parsed.GetValue(Permanent),
            isDryRun = session.Parsed.GetValue(DryRun.Option);
        int[] deleted = isDryRun
            ? [.. (await session.Registry.VersionsAsync(subject, isPermanent)).Where(number => version is null || $"{number}" == version)]
            : await DeleteAsync(session, subject, version, isPermanent);
        var listing = new Listing(new("Subject", "subject"), new("Version", "version", true));
        foreach (int number in deleted)
            listing.Add(subject, number);
        if (session.Json)
            listing.Write(json: true);
        else
            Console.Out.WriteLine($"{(isDryRun ? "would delete" : "deleted")} {subject}: version {string.Join(", ", deleted)}");
        return ExitCode.Success;
    }

    // Registries delete permanently only what was deleted before.
    private static async Task<int[]> DeleteAsync(RegistrySession session, string subject, string? version, bool isPermanent)
    {
        try
        {
            int[] deleted = await session.Registry.DeleteAsync(subject, version, isPermanent: false);
            if (!isPermanent)
                return deleted;
        }
        catch (SchemaRegistryException e) when (isPermanent && e.RegistryCode is SubjectIsDeleted or VersionIsDeleted)
        {
            // The next request is the one that counts.
        }

        return await session.Registry.DeleteAsync(subject, version, isPermanent: true);
    }
}
