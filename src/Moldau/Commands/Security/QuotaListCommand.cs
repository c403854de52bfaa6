using System.CommandLine;
using Moldau.Operations.Formats;
using Moldau.Operations.Permissions;
using Moldau.Output;

namespace Moldau.Commands.Security;

/// <summary><c>moldau quota list</c>.</summary>
internal static class QuotaListCommand
{
    public static Command Create() =>
        Session.SetAction(new Command("list", "List all quotas."), RunAsync).WithExamples("moldau quota list", "moldau quota list --json");

    private static async Task<int> RunAsync(Session session)
    {
        Listing listing = QuotaText.Table(await session.Admin.Quotas.ListAsync(session.Cancellation));
        listing.Write(session.Json, ifEmpty: "There are no quotas.");
        return ExitCode.Success;
    }
}
