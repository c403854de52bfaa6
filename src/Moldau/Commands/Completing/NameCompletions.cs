using System.CommandLine;
using System.CommandLine.Completions;
using Moldau.Client;
using Moldau.Commands.Connecting;
using Moldau.Commands.Profiles;
using Moldau.Commands.Schemas;
using Moldau.Mirroring;
using Moldau.Operations.Registries;
using Moldau.Output;
using Moldau.Tables;

namespace Moldau.Commands.Completing;

/// <summary>Completes the names of profiles, and of the topics, groups, tables, mirrors and subjects of a cluster.</summary>
internal static class NameCompletions
{
    /// <summary>Nobody waits longer after the tab key.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    /// <summary>
    /// Adds the completions to the arguments and options that take such names. Only for a command line that asks for suggestions: help lists
    /// completions too, and must not wait for a cluster.
    /// </summary>
    public static void AddTo(RootCommand root)
    {
        HashSet<Option> seen = [];
        AddTo(root, seen);
    }

    private static void AddTo(Command command, HashSet<Option> seen)
    {
        foreach (Argument argument in command.Arguments)
        {
            if (SourceOf(argument, command) is { } source)
                argument.CompletionSources.Add(source);
        }

        // Several commands share an option.
        foreach (Option option in command.Options.Where(seen.Add))
        {
            if (SourceOf(option) is { } source)
                option.CompletionSources.Add(source);
        }

        foreach (Command each in command.Subcommands)
            AddTo(each, seen);
    }

    private static Func<CompletionContext, IEnumerable<CompletionItem>>? SourceOf(Argument argument, Command command) =>
        (argument.Name, command.Parents.FirstOrDefault()?.Name, command.Name) switch
        {
            ("TOPIC" or "SOURCE", _, _) => Topics,
            ("NAME", "topic", not "create") => Topics,
            ("TABLE", _, _) => TableNames,
            ("MIRROR", _, _) => MirrorNames,
            ("GROUP", _, _) => Groups,
            ("NAME", "profile", not "add") => Profiles,
            ("SUBJECT", _, _) => Subjects,
            _ => null,
        };

    private static Func<CompletionContext, IEnumerable<CompletionItem>>? SourceOf(Option option) =>
        option.Name switch
        {
            "--topic" => Topics,
            "--group" or "--share-group" or "--from-group" => Groups,
            "--profile" or "--to-profile" => Profiles,
            "--subject" => Subjects,
            _ => null,
        };

    private static IEnumerable<CompletionItem> Topics(CompletionContext context) =>
        Ask(context, static async (client, cancellation) =>
            (await client.Admin.Topics.ListAsync(cancellation)).Where(static topic => !topic.IsInternal).Select(static topic => topic.Name)
        );

    private static IEnumerable<CompletionItem> Groups(CompletionContext context) =>
        Ask(context, static async (client, cancellation) =>
            (await client.Admin.Groups.ListAsync(cancellation)).Select(static group => group.Id)
        );

    private static IEnumerable<CompletionItem> TableNames(CompletionContext context) =>
        Ask(context, static async (client, cancellation) =>
            (await new TableAdmin(client).ListAsync(cancellation)).Select(static table => table.Definition.Name)
        );

    private static IEnumerable<CompletionItem> MirrorNames(CompletionContext context) =>
        Ask(context, static async (client, cancellation) =>
            (await new MirrorAdmin(client).ListAsync(cancellation)).Select(static mirror => mirror.Definition.Name)
        );

    private static IEnumerable<CompletionItem> Profiles(CompletionContext context)
    {
        try
        {
            return ProfileStore.Open().Names().Select(static name => new CompletionItem(name));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }

    private static IEnumerable<CompletionItem> Subjects(CompletionContext context)
    {
        try
        {
            using var registry = new RegistryApi(RegistrySession.OptionsOf(context.ParseResult) with { RequestTimeout = Timeout });
            return registry.SubjectsAsync().GetAwaiter().GetResult().Select(static name => new CompletionItem(name));
        }
        catch (Exception e) when (Failures.Explain(e) is not null)
        {
            return [];
        }
    }

    private static IEnumerable<CompletionItem> Ask(
        CompletionContext context,
        Func<KafkaClient, CancellationToken, Task<IEnumerable<string>>> names
    )
    {
        try
        {
            return AskAsync(context, names)
                .GetAwaiter()
                .GetResult()
                .Order(StringComparer.Ordinal)
                .Select(static name => new CompletionItem(name));
        }
        catch (Exception e) when (Failures.Explain(e) is not null)
        {
            // Without a cluster there are no suggestions.
            return [];
        }
    }

    private static async Task<IEnumerable<string>> AskAsync(
        CompletionContext context,
        Func<KafkaClient, CancellationToken, Task<IEnumerable<string>>> names
    )
    {
        ClientOptions options = Session.OptionsOf(context.ParseResult, ConnectionProperties.Of(context.ParseResult));
        using var deadline = new CancellationTokenSource(Timeout);
        await using KafkaClient client = KafkaClient.Create(options with { ConnectTimeout = Timeout, OperationTimeout = Timeout });
        await client.ConnectAsync(deadline.Token);
        return await names(client, deadline.Token);
    }
}
