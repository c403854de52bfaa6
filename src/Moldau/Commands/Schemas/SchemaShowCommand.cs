using System.CommandLine;
using System.Text.Json.Nodes;
using Moldau.Client.Schemas;
using Moldau.Operations;
using Moldau.Operations.Formats;
using Moldau.Operations.Registries;
using Moldau.Output;

namespace Moldau.Commands.Schemas;

/// <summary><c>moldau schema show</c>.</summary>
internal static class SchemaShowCommand
{
    private static readonly Argument<string?> Subject = new("SUBJECT") { Description = "The subject.", Arity = ArgumentArity.ZeroOrOne };
    private static readonly Argument<string> Version = new("VERSION")
    {
        Description = "The version. Default: the latest one.",
        DefaultValueFactory = static _ => RegistryApi.Latest,
    };
    private static readonly Option<int?> Id = new("--id") { Description = "Show the schema with this id instead.", HelpName = "N" };

    public static Command Create() =>
        RegistrySession
            .SetAction(new Command("show", "Print a schema, so that it can be saved in a file.") { Subject, Version, Id }, RunAsync)
            .WithExamples(
                "moldau schema show orders-value > order.avsc",
                "moldau schema show orders-value 3",
                "moldau schema show --id 42 --json"
            );

    private static async Task<int> RunAsync(RegistrySession session)
    {
        SubjectVersion found = await FindAsync(session);
        if (session.Json)
        {
            JsonText.Write(ToJson(found));
            return ExitCode.Success;
        }

        Console.Out.WriteLine(SchemaText.Indent(found.Schema.Type, found.Schema.Text));
        if (Terminal.IsInteractive)
            Console.Error.WriteLine(
                $"{SubjectVersion.NameOf(found.Schema.Type)}, version {found.Version} of '{found.Subject}', id {found.Schema.Id}"
            );
        return ExitCode.Success;
    }

    private static async Task<SubjectVersion> FindAsync(RegistrySession session)
    {
        string? subject = session.Parsed.GetValue(Subject);
        if (session.Parsed.GetValue(Id) is not { } id)
            return await session.Registry.FindAsync(
                subject ?? throw new UsageException("expected a SUBJECT or --id"),
                session.Parsed.GetValue(Version)!
            );
        if (subject is not null)
            throw new UsageException("expected either a SUBJECT or --id");
        return await session.Registry.FindAsync(id);
    }

    private static JsonObject ToJson(SubjectVersion version) =>
        new()
        {
            ["subject"] = version.Subject,
            ["version"] = version.Version,
            ["id"] = version.Schema.Id,
            ["type"] = SubjectVersion.NameOf(version.Schema.Type),
            ["references"] = JsonArrays.Of(version.Schema.References, ToJson),
            ["schema"] = version.Schema.Text,
        };

    private static JsonObject ToJson(SchemaReference reference) =>
        new()
        {
            ["name"] = reference.Name,
            ["subject"] = reference.Subject,
            ["version"] = reference.Version,
        };
}
