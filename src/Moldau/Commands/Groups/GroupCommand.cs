using System.CommandLine;
using Moldau.Output;

namespace Moldau.Commands.Groups;

/// <summary><c>moldau group</c>.</summary>
internal static class GroupCommand
{
    public static Command Create() =>
        Session
            .AddOptions(
                new Command("group", "Inspect consumer, share and streams groups: consumer lag, committed offsets, members.")
                {
                    GroupListCommand.Create(),
                    GroupDescribeCommand.Create(),
                    GroupMembersCommand.Create(),
                    GroupResetCommand.Create(),
                    GroupExportCommand.Create(),
                    GroupForgetCommand.Create(),
                    GroupRemoveMemberCommand.Create(),
                    GroupDeleteCommand.Create(),
                }
            )
            .WithExamples("moldau group list", "moldau group describe readers", "moldau group reset readers --to beginning --dry-run");

    /// <summary>Reports that there is no such group.</summary>
    public static int ReportMissing(string name)
    {
        Terminal.Error($"group '{name}' does not exist");
        return ExitCode.Failure;
    }
}
