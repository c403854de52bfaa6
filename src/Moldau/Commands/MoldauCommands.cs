using System.CommandLine;
using System.CommandLine.Invocation;
using System.CommandLine.Parsing;
using Moldau.Commands.Benchmarks;
using Moldau.Commands.Clusters;
using Moldau.Commands.Completing;
using Moldau.Commands.Configs;
using Moldau.Commands.Connectors;
using Moldau.Commands.DeadLetters;
using Moldau.Commands.Diagnosing;
using Moldau.Commands.Groups;
using Moldau.Commands.Insight;
using Moldau.Commands.Logs;
using Moldau.Commands.Mirrors;
using Moldau.Commands.Profiles;
using Moldau.Commands.Protocol;
using Moldau.Commands.Records;
using Moldau.Commands.Resources;
using Moldau.Commands.Schemas;
using Moldau.Commands.Security;
using Moldau.Commands.Storage;
using Moldau.Commands.Stores;
using Moldau.Commands.Tables;
using Moldau.Commands.Topics;
using Moldau.Commands.Transactions;
using Moldau.Output;
using Moldau.Protocol;

namespace Moldau.Commands;

/// <summary>Builds the command tree, runs a command line and maps exceptions to exit codes.</summary>
internal static class MoldauCommands
{
    private static readonly (string Name, Func<Command> Create)[] Commands =
    [
        ("start", StartCommand.Create),
        ("dev", DevCommand.Create),
        ("console", ServingCommand.Console),
        ("registry", ServingCommand.Registry),
        ("connect", ConnectCommand.Create),
        ("health", HealthCommand.Create),
        ("doctor", DoctorCommand.Create),
        ("apply", ApplyCommand.Create),
        ("export", ExportCommand.Create),
        ("topic", TopicCommand.Create),
        ("produce", ProduceCommand.Create),
        ("consume", ConsumeCommand.Create),
        ("schema", SchemaCommand.Create),
        ("connector", ConnectorCommand.Create),
        ("table", TableCommand.Create),
        ("mirror", MirrorCommand.Create),
        ("group", GroupCommand.Create),
        ("dlq", DlqCommand.Create),
        ("transaction", TransactionCommand.Create),
        ("client", ClientCommand.Create),
        ("usage", UsageCommand.Create),
        ("event", EventCommand.Create),
        ("config", ConfigCommand.Create),
        ("cluster", ClusterCommand.Create),
        ("quota", QuotaCommand.Create),
        ("acl", AclCommand.Create),
        ("role", RoleCommand.Create),
        ("user", UserCommand.Create),
        ("token", TokenCommand.Create),
        ("profile", ProfileCommand.Create),
        ("bench", BenchCommand.Create),
        ("security", SecurityCommand.Create),
        ("storage", StorageCommand.Create),
        ("store", StoreCommand.Create),
        ("backup", BackupCommand.Create),
        ("restore", RestoreCommand.Create),
        ("log", LogCommand.Create),
        ("protocol", ProtocolCommand.Create),
        ("completion", CompletionCommand.Create),
    ];

    public static async Task<int> RunAsync(string[] args)
    {
        RootCommand root = Create(args);
        if (Suggestions.AreRequested(args))
            return Suggestions.Print(root, args);
        ParseResult parsed = CommandLineText.Parse(root, args, Terminal.Warning);
        if (HasError(parsed))
            return ReportUsage(parsed);
        try
        {
            return await InvokeAsync(parsed);
        }
        catch (Exception e) when (Failures.Explain(e) is not null)
        {
            return Failures.Report(e);
        }
    }

    /// <summary>Runs a parsed command, and leaves its exceptions to the caller.</summary>
    public static Task<int> InvokeAsync(ParseResult parsed) =>
        parsed.InvokeAsync(new InvocationConfiguration { EnableDefaultExceptionHandler = false, ProcessTerminationTimeout = null });

    /// <summary>
    /// Returns the command tree. If the first argument names a command, only that one is created, which shortens the start of a node.
    /// </summary>
    public static RootCommand Create(string[] args)
    {
        var root = new RootCommand("Moldau, an implementation of Apache Kafka in C#: a broker and its command line.");
        (string Name, Func<Command> Create)[] named = [.. Commands.Where(each => args.Length > 0 && each.Name == args[0])];
        foreach ((_, Func<Command> create) in named.Length > 0 ? named : Commands)
            root.Add(create());
        HelpExamples.AddTo(root);
        return root.WithExamples(
            "moldau start",
            "echo hello | moldau produce lines",
            "moldau consume lines --from beginning --exit-at-end",
            "moldau topic create --help",
            "moldau kafka-topics --bootstrap-server localhost:9092 --list"
        );
    }

    /// <summary>Returns whether a command line does not parse, has a mistyped option among its names, or a number with a comma.</summary>
    public static bool HasError(ParseResult parsed) =>
        parsed.Action is ParseErrorAction || (UnknownOptions.Find(parsed) ?? CommandLineText.FindMisreadNumber(parsed)) is not null;

    private static int ReportUsage(ParseResult parsed)
    {
        string path = CommandPath(parsed);
        Command command = parsed.CommandResult.Command;
        // An unknown word is often the cause of the other errors, such as a missing argument.
        if ((UnknownOptions.Find(parsed) ?? (parsed.UnmatchedTokens is [string first, ..] ? first : null)) is { } unknown)
        {
            string? nearest = NearestName.Among(
                command.Subcommands.Select(static each => each.Name).Concat(command.Options.Select(static each => each.Name)),
                unknown
            );
            Terminal.Error($"'{path}' has no command or option '{unknown}'{(nearest is null ? "" : $"; did you mean '{nearest}'?")}");
        }
        else if (CommandLineText.FindMisreadNumber(parsed) is { } misread)
        {
            Terminal.Error(misread);
        }
        else if (parsed.Errors.Count == 1 && command is { Subcommands.Count: > 0, Action: null })
        {
            Terminal.Error($"'{path}' needs a command");
            parsed
                .RootCommandResult.Command.Parse([.. path.Split(' ')[1..], "--help"])
                .Invoke(new InvocationConfiguration { Output = Console.Error });
            return ExitCode.Usage;
        }
        else
        {
            // The parser puts allowed values on separate lines.
            Terminal.Error(string.Join(' ', parsed.Errors[0].Message.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries)));
        }

        Console.Error.WriteLine($"Try '{path} --help'.");
        return ExitCode.Usage;
    }

    private static string CommandPath(ParseResult parsed)
    {
        List<string> names = [];
        for (SymbolResult? result = parsed.CommandResult; result is CommandResult command; result = command.Parent)
            names.Insert(0, command.Command.Name);
        return string.Join(' ', names);
    }
}
