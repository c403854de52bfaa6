using System.CommandLine;
using Moldau.Client.Admin;
using Moldau.Operations;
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
        Arity = ArgumentArity.ZeroOrMore,
    };
    private static readonly Option<string?> DeadLetters = new("--dead-letters")
    {
        Description = "Give a share group this dead letter topic, with copies of the records. Creates the topic if it does not exist.",
        HelpName = "TOPIC",
    };
    private static readonly Option<bool> DryRun = new("--dry-run")
    {
        Description = "Let the broker check the values, without changing them.",
    };

    public static Command Create() =>
        Session
            .SetAction(
                new Command("set", "Set configuration keys.")
                {
                    ResourceArguments.Kind,
                    Values,
                    ResourceArguments.Name,
                    DeadLetters,
                    DryRun,
                },
                RunAsync
            )
            .WithExamples(
                "moldau config set topic retention.ms=3600000 segment.bytes=20M --name lines",
                "moldau config set cluster log.retention.ms=86400000",
                "moldau config set group --name billing --dead-letters dlq.billing share.release.backoff.mode=exponential"
            );

    private static async Task<int> RunAsync(Session session)
    {
        bool dryRun = session.Parsed.GetValue(DryRun);
        Dictionary<string, string> values = KeyValueParser.ParseConfigs("set", session.Parsed.GetValue(Values)!);
        ConfigResource resource = ResourceArguments.Of(session.Parsed);
        ConfigChange[] changes = [.. values.Select(static pair => new ConfigChange(pair.Key, ConfigOperation.Set, pair.Value))];
        string? deadLetters = session.Parsed.GetValue(DeadLetters);
        Check(resource, values, deadLetters);
        if (changes.Length > 0)
            await SetAsync(session, resource, changes, dryRun);
        if (deadLetters is null)
            return ResultReport.Succeeded(session.Json, dryRun ? "could set" : "set", values.Keys);
        if (dryRun)
            await session.Admin.ShareGroups.CheckDeadLetterTopicAsync(resource.Name, deadLetters, session.Cancellation);
        else
            await session.Admin.ShareGroups.SetDeadLetterTopicAsync(resource.Name, deadLetters, session.Cancellation);
        return ResultReport.Succeeded(session.Json, dryRun ? "could set" : "set", [.. values.Keys, .. DeadLetterSetup.GroupKeys]);
    }

    private static void Check(ConfigResource resource, Dictionary<string, string> values, string? deadLetters)
    {
        if (deadLetters is null && values.Count == 0)
            throw new UsageException("expected KEY=VALUE");
        if (deadLetters is null)
            return;
        if (resource.Type != ConfigResourceType.Group || deadLetters.Length == 0)
            throw new UsageException($"{DeadLetters.Name} takes a topic, and is for the kind 'group'");
        if (values.Keys.Intersect(DeadLetterSetup.GroupKeys).FirstOrDefault() is { } key)
            throw new UsageException($"{DeadLetters.Name} sets {key}: give one of them");
    }

    private static async Task SetAsync(Session session, ConfigResource resource, ConfigChange[] changes, bool dryRun)
    {
        await new ConfigCheck(session.Check, new TopicReaders(session.Check)).RunAsync(resource, changes);
        if (await session.Admin.Configs.AlterWithWarningAsync(resource, changes, dryRun, session.Cancellation) is { } warning)
            Terminal.Warning(warning);
    }
}
