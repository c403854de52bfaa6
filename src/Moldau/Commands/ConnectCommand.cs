using System.CommandLine;
using Microsoft.Extensions.Logging;
using Moldau.Operations.Formats;
using Moldau.Starting;

namespace Moldau.Commands;

/// <summary><c>moldau connect</c>.</summary>
internal static class ConnectCommand
{
    private static readonly Argument<string?> File = new("FILE")
    {
        Description =
            "Connect's worker properties. Variables CONNECT_* override them. Without a file, the variables of Debezium's image count too.",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private static readonly Option<string[]> Set = new("--set")
    {
        Description = "Set a property; overrides the file and the variables. Repeatable.",
        HelpName = "KEY=VALUE",
    };

    private static readonly Option<LogLevel> Level = LogLevelOption.Create(LogLevel.Information);

    public static Command Create()
    {
        var command = new Command("connect", "Run a Kafka Connect worker with Connect's REST API, for a Moldau or Apache Kafka cluster.")
        {
            File,
            Set,
            Level,
            StartCommand.Format,
        };
        command.SetAction(
            static (parsed, _) =>
                ConnectRun.RunAsync(
                    parsed.GetValue(File),
                    KeyValueParser.ForNode(parsed.GetValue(Set)),
                    parsed.GetValue(Level),
                    parsed.GetValue(StartCommand.Format)
                )
        );
        return command.WithExamples(
            "moldau connect worker.properties",
            "moldau connect --set group.id=connect --set bootstrap.servers=broker1.example:9092"
        );
    }
}
