using System.CommandLine;

namespace Moldau.Commands.DeadLetters;

/// <summary><c>moldau dlq</c>.</summary>
internal static class DlqCommand
{
    public static Command Create() =>
        Session
            .AddOptions(
                new Command("dlq", "Inspect the dead letters of share groups, workers and Connect, and send them back.")
                {
                    DlqListCommand.Create(),
                    DlqShowCommand.Create(),
                    DlqRedriveCommand.Create(),
                }
            )
            .WithExamples("moldau dlq list dlq.billing", "moldau dlq redrive dlq.billing --origin orders");
}
