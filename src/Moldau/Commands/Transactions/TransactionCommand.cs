using System.CommandLine;

namespace Moldau.Commands.Transactions;

/// <summary><c>moldau transaction</c>.</summary>
internal static class TransactionCommand
{
    public static Command Create() =>
        Session
            .AddOptions(
                new Command("transaction", "Inspect transactions, and abort hanging ones.")
                {
                    TransactionListCommand.Create(),
                    TransactionDescribeCommand.Create(),
                    TransactionFindHangingCommand.Create(),
                    TransactionAbortCommand.Create(),
                    TransactionTerminateCommand.Create(),
                }
            )
            .WithExamples(
                "moldau transaction list --state Ongoing",
                "moldau transaction describe orders-1",
                "moldau transaction find-hanging",
                "moldau transaction abort orders --partition 0 --start-offset 1234"
            );
}
