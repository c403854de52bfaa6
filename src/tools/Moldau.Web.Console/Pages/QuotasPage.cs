using Moldau.Client.Admin;
using Moldau.Operations.Permissions;
using Moldau.Web.Markup;

namespace Moldau.Web.Pages;

/// <summary>Lists quotas, and sets those of users.</summary>
internal static class QuotasPage
{
    /// <summary>Writes the page.</summary>
    public static async Task WriteAsync(PageRequest page, Html html)
    {
        IReadOnlyList<ClientQuota> quotas = await page.Cluster.Admin.Quotas.ListAsync(page.Cluster.Cancellation);
        PageFrame.Begin(html, "Quotas", "users", actions: bar =>
            bar.Form("Set quota", "set-quota", null, () => WriteFields(html), Emphasis.Primary)
        );
        HtmlTable.Write(html, QuotaText.Table(quotas), "There are none: everybody may use what the brokers have.");
        PageFrame.End(html);
    }

    private static void WriteFields(Html html) =>
        html.Write(
            $"""
            <label>User <input name="user" placeholder="all others"></label>
            <label>Quota <select name="quota"><option value="producer_byte_rate">bytes written in a second</option>
            <option value="consumer_byte_rate">bytes read in a second</option>
            <option value="request_percentage">percent of a thread's time</option>
            <option value="controller_mutation_rate">changes of partitions in a second</option></select></label>
            <label>Limit <input name="limit" placeholder="none, or 10M"></label><button>Set</button>
            """
        );
}
