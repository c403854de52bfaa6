using System.CommandLine;

namespace Moldau.Commands.Insight;

/// <summary><c>moldau client</c>.</summary>
internal static class ClientCommand
{
    public static Command Create() =>
        Session
            .AddOptions(
                new Command("client", "Show client activity: connections, traffic, errors, throttling.")
                {
                    ClientListCommand.Create(),
                    ClientTopCommand.Create(),
                    ClientDescribeCommand.Create(),
                }
            )
            .WithExamples("moldau client list", "moldau client top --by requests", "moldau client describe checkout");
}
