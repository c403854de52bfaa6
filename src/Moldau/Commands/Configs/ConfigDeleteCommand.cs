using System.CommandLine;
using Moldau.Client.Admin;
using Moldau.Operations.Checks;

namespace Moldau.Commands.Configs;

/// <summary><c>moldau config delete</c>.</summary>
internal static class ConfigDeleteCommand
{
    private static readonly Argument<string[]> Keys = new("KEY") { Description = "The keys to reset.", Arity = ArgumentArity.OneOrMore };

    public static Command Create() =>
        Session
            .SetAction(
                new Command("delete", "Reset configuration keys to their defaults.")
                {
                    ResourceArguments.Kind,
                    Keys,
                    ResourceArguments.Name,
                    DryRun.Option,
                },
                RunAsync
            )
            .WithExamples("moldau config delete topic retention.ms --name lines");

    private static async Task<int> RunAsync(Session session)
    {
        string[] keys = session.Parsed.GetValue(Keys)!;
        ConfigResource resource = ResourceArguments.Of(session.Parsed);
        ConfigChange[] changes = [.. keys.Select(static key => new ConfigChange(key, ConfigOperation.Delete, null))];
        await new ConfigCheck(session.Check, new TopicReaders(session.Check)).RunAsync(resource, changes);
        await session.Admin.Configs.AlterAsync(resource, changes, DryRun.IsRequested(session), session.Cancellation);
        return ResultReport.Succeeded(session.Json, DryRun.Verb(session, "deleted", "delete"), keys);
    }
}
