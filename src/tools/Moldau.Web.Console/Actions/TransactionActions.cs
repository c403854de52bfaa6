using Moldau.Client.Admin;
using Moldau.Operations;
using Moldau.Operations.Checks;
using Moldau.Web.Forms;
using Moldau.Web.Markup;

namespace Moldau.Web.Actions;

/// <summary>Aborts the open transaction of a transactional id, and fences its producer.</summary>
internal static class TransactionActions
{
    /// <summary>The state of an id that has an open transaction.</summary>
    public const string Open = "Ongoing";

    public static Form Abort { get; } =
        new(
            "terminate-transaction",
            "Abort transaction",
            "Abort",
            AbortAsync,
            Field.Subject("id", "Transactional id"),
            Field.Confirmation("the transactional id")
        )
        {
            Section = "transactions",
            Emphasis = Emphasis.Danger,
            Hint = "Its producer is fenced, and has to be started again.",
        };

    private static async Task<Outcome> AbortAsync(FormRequest form)
    {
        IClusterAccess cluster = form.Cluster;
        string id = form.Confirmed("id");
        // The request itself would create an id that does not exist, and fence a producer between two transactions.
        TransactionDescription found = await cluster.Admin.Transactions.DescribeAsync(id, cluster.Cancellation);
        if (found.State != Open)
            throw new PageException(409, $"'{id}' has no open transaction: its state is {found.State}.");
        await form.CheckAsync(check => LiveClients.WarnOfFencingAsync(check, id));
        await cluster.Admin.Transactions.TerminateAsync(id, cluster.Cancellation);
        return await form.ReadBackAsync(
            "transactions",
            $"The transaction of {Names.Shown(id)} has ended, and its producer is fenced.",
            async () =>
                await cluster.Admin.Transactions.DescribeAsync(id, cluster.Cancellation) is var now
                && (now.State != Open || now.StartedAt != found.StartedAt)
        );
    }
}
