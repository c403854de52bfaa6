using System.CommandLine;
using Moldau.Client.Admin;
using Moldau.Operations.Checks;
using Moldau.Operations.Formats;
using Moldau.Output;

namespace Moldau.Commands.Configs;

/// <summary><c>moldau config set</c>.</summary>
internal static class ConfigSetCommand
{
    private static readonly Argument<string[]> Values = new("KEY=VALUE")
    {
        Description = "The keys and their new values. Sizes and durations may have a unit, as 20M and 3d.",
        Arity = ArgumentArity.OneOrMore,
    };
    private static readonly Option<bool> DryRun = new("--dry-run")
    {
        Description = "Let the broker check the values, without changing them.",
    };

    public static Command Create() =>
        Session
            .SetAction(
                new Command("set", "Set configuration keys.") { ResourceArguments.Kind, Values, ResourceArguments.Name, DryRun },
                RunAsync
            )
            .WithExamples(
                "moldau config set topic retention.ms=3600000 segment.bytes=20M --name lines",
                "moldau config set cluster log.retention.ms=86400000"
            );

    private static async Task<int> RunAsync(Session session)
    {
        bool dryRun = session.Parsed.GetValue(DryRun);
        Dictionary<string, string> values = KeyValueParser.ParseConfigs("set", session.Parsed.GetValue(Values)!);
        ConfigResource resource = ResourceArguments.Of(session.Parsed);
        ConfigChange[] changes = [.. values.Select(static pair => new ConfigChange(pair.Key, ConfigOperation.Set, pair.Value))];
        await new ConfigCheck(session.Check, new TopicReaders(session.Check)).RunAsync(resource, changes);
        string? warning = await session.Admin.Configs.AlterWithWarningAsync(resource, changes, dryRun, session.Cancellation);
        if (warning is not null)
            Terminal.Warning(warning);
        return ResultReport.Succeeded(session.Json, dryRun ? "could set" : "set", values.Keys);
    }
}
