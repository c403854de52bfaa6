using System.CommandLine;
using Moldau.Operations.Registries;
using Moldau.Output;

namespace Moldau.Commands.Schemas;

/// <summary><c>moldau schema register</c>.</summary>
internal static class SchemaRegisterCommand
{
    private static readonly Argument<string> Subject = new("SUBJECT") { Description = "The subject, such as orders-value." };
    private static readonly Argument<string> Source = new("FILE") { Description = "The file with the schema." };

    public static Command Create() =>
        RegistrySession
            .SetAction(
                new Command("register", "Register the schema in a file as the next version of a subject, unless the subject has it.")
                {
                    Subject,
                    Source,
                    SchemaFile.Type,
                    SchemaFile.References,
                },
                RunAsync
            )
            .WithExamples(
                "moldau schema register orders-value order.avsc",
                "moldau schema register orders-value order.proto --reference address.proto=addresses:1"
            );

    private static async Task<int> RunAsync(RegistrySession session)
    {
        SubjectVersion registered = await session.Registry.RegisterAsync(
            session.Parsed.GetValue(Subject)!,
            SchemaFile.Read(session.Parsed, session.Parsed.GetValue(Source)!)
        );
        if (session.Json)
            SubjectVersion.ListingOf([registered]).Write(json: true);
        else
            Console.Out.WriteLine($"version {registered.Version} of '{registered.Subject}' has the id {registered.Schema.Id}");
        return ExitCode.Success;
    }
}
