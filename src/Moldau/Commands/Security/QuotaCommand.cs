using System.CommandLine;

namespace Moldau.Commands.Security;

/// <summary><c>moldau quota</c>.</summary>
internal static class QuotaCommand
{
    public static Command Create() =>
        Session
            .AddOptions(
                new Command("quota", "Manage quotas, which throttle clients on each broker.")
                {
                    QuotaListCommand.Create(),
                    QuotaSetCommand.Create(),
                    QuotaDeleteCommand.Create(),
                }
            )
            .WithExamples("moldau quota set producer_byte_rate=10M --user alice", "moldau quota list");
}
