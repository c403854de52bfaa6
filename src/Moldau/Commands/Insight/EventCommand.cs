using System.CommandLine;

namespace Moldau.Commands.Insight;

/// <summary><c>moldau event</c>.</summary>
internal static class EventCommand
{
    public static Command Create() =>
        Session
            .AddOptions(
                new Command("event", "See what has happened to groups, transactions, topics and clients.") { EventListCommand.Create() }
            )
            .WithExamples("moldau event list", "moldau event list billing --from -10m");
}
