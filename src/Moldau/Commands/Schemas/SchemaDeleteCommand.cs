using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using Moldau.Client;
using Moldau.Client.Schemas;
using Moldau.Operations.Formats;
using Moldau.Operations.Registries;
using Moldau.Output;
using Moldau.Protocol;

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
        Description = "Only this version: a number, or latest.",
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
        int? number = version is null ? null : await NumberOfAsync(session, subject, version, isPermanent);
        int[] deleted = isDryRun
            ? await CheckAsync(session, subject, number, isPermanent)
            : await DeleteAsync(session, subject, number?.ToString(CultureInfo.InvariantCulture), isPermanent);
        var listing = new Listing(new("Subject", "subject"), new("Version", "version", true));
        foreach (int each in deleted)
            listing.Add(subject, each);
        if (session.Json)
            listing.Write(json: true);
        else
            Console.Out.WriteLine($"{(isDryRun ? "would delete" : "deleted")} {subject}: version {string.Join(", ", deleted)}");
        return ExitCode.Success;
    }

    // A permanent deletion takes two requests, between which the latest version becomes another one.
    private static async Task<int> NumberOfAsync(RegistrySession session, string subject, string version, bool isPermanent)
    {
        if (int.TryParse(version, NumberStyles.Integer, CultureInfo.InvariantCulture, out int number) && number > 0)
            return number;
        if (number != -1 && !version.Trim().Equals(RegistryApi.Latest, StringComparison.OrdinalIgnoreCase))
            throw new KafkaException(
                ErrorCode.InvalidRequest,
                $"'{version}' is not a version: expected a number from 1, or {RegistryApi.Latest}"
            );
        try
        {
            return (await session.Registry.VersionsAsync(subject)).Max();
        }
        catch (SchemaRegistryException e) when (isPermanent && e.Status == 404)
        {
            return (await session.Registry.VersionsAsync(subject, includeDeleted: true)).Max();
        }
    }

    private static async Task<int[]> CheckAsync(RegistrySession session, string subject, int? version, bool isPermanent)
    {
        int[] all = await session.Registry.VersionsAsync(subject, includeDeleted: isPermanent),
            chosen = Array.FindAll(all, each => version is null || each == version);
        if (chosen.Length == 0)
            throw new KafkaException(ErrorCode.ResourceNotFound, $"{subject} has no version {version}, only {string.Join(", ", all)}");
        foreach (int each in chosen)
        {
            string path = $"subjects/{Uri.EscapeDataString(subject)}/versions/{each}/referencedby";
            if (
                await session.Registry.CallAsync(HttpMethod.Get, path, null) is { ValueKind: JsonValueKind.Array } ids
                && ids.GetArrayLength() > 0
            )
                throw new KafkaException(
                    ErrorCode.InvalidRequest,
                    $"version {each} of {subject} cannot be deleted: the schemas with the ids {string.Join(", ", ids.EnumerateArray())} refer to it"
                );
        }

        return chosen;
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
