using System.CommandLine;
using Moldau.Operations.Formats;
using Moldau.Operations.Registries;
using Moldau.Output;

namespace Moldau.Commands.Schemas;

/// <summary><c>moldau schema list</c>.</summary>
internal static class SchemaListCommand
{
    private static readonly Argument<string[]> Subjects = new("SUBJECT")
    {
        Description = $"Only these subjects; also patterns such as {NamePatterns.Syntax}.",
        Arity = ArgumentArity.ZeroOrMore,
    };
    private static readonly Option<bool> Versions = new("--versions") { Description = "All versions instead of the latest ones." };
    private static readonly Option<bool> Deleted = new("--deleted")
    {
        Description = "Only subjects whose versions are all deleted, but not permanently.",
    };

    public static Command Create() =>
        RegistrySession
            .SetAction(new Command("list", "List subjects with their latest schemas.") { Subjects, Versions, Deleted }, RunAsync)
            .WithExamples("moldau schema list", "moldau schema list 'orders-*'", "moldau schema list orders-value --versions");

    private static async Task<int> RunAsync(RegistrySession session)
    {
        string[] wanted = session.Parsed.GetValue(Subjects)!,
            names = await session.Registry.SubjectsAsync();
        if (session.Parsed.GetValue(Deleted))
            names = [.. (await session.Registry.SubjectsAsync(includeDeleted: true)).Except(names)];
        names = [.. NamePatterns.Filter(names, static name => name, wanted)];
        if (names.Length == 0 && !session.Json)
        {
            Console.Error.WriteLine($"There are no {(wanted.Length > 0 ? "such " : "")}subjects that you may see.");
            return ExitCode.Success;
        }

        if (session.Parsed.GetValue(Deleted))
        {
            var deleted = new Listing(new Column("Subject", "subject"));
            foreach (string name in names)
                deleted.Add(name);
            deleted.Write(session.Json);
            return ExitCode.Success;
        }

        List<(string, string)> versions = [];
        foreach (string name in names)
        {
            if (session.Parsed.GetValue(Versions))
                versions.AddRange((await session.Registry.VersionsAsync(name)).Select(number => (name, $"{number}")));
            else
                versions.Add((name, RegistryApi.Latest));
        }

        SubjectVersion.ListingOf(await session.Registry.FindAsync(versions)).Write(session.Json);
        return ExitCode.Success;
    }
}
