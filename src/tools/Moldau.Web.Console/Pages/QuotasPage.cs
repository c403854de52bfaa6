using Moldau.Client.Admin;
using Moldau.Operations.Permissions;
using Moldau.Web.Actions;
using Moldau.Web.Forms;
using Moldau.Web.Markup;

namespace Moldau.Web.Pages;

/// <summary>Lists quotas, each with buttons that change and remove it.</summary>
internal static class QuotasPage
{
    private const int PageSize = 100;

    /// <summary>Writes the page.</summary>
    public static async Task WriteAsync(PageRequest page, Html html)
    {
        var list = new NamedList(page, PageSize);
        ClientQuota[] quotas = list.Select(await page.Cluster.Admin.Quotas.ListAsync(page.Cluster.Cancellation), static each =>
            QuotaText.Of(each.Entity)
        );
        var table = new Table(
            new("User", "user"),
            new("Client id", "clientId"),
            new("IP address", "ip"),
            new("Quota", "quota"),
            new("Limit", "limit", true),
            new("", "")
        );
        foreach (ClientQuota quota in quotas.OrderBy(static each => QuotaText.Of(each.Entity), StringComparer.Ordinal))
        {
            foreach (string key in quota.Values.Keys.Order(StringComparer.Ordinal))
                table.Add(RowOf(quota, key));
        }

        PageFrame.Begin(html, "Quotas", "users", actions: static bar => bar.Open(QuotaActions.Set));
        html.Write($"<form action=\"quotas\">");
        list.WriteField(html, "User, client id or address", "*-batch");
        html.Write($"<button>Show</button></form>");
        list.Write(html, table, table.Count, "quota", "There are none: everybody may use what the brokers have.");
        PageFrame.End(html);
    }

    private static Cell[] RowOf(ClientQuota quota, string key) =>
        [
            Cell.Of(QuotaText.NameIn(quota, QuotaEntityType.User)),
            Cell.Of(QuotaText.NameIn(quota, QuotaEntityType.ClientId)),
            Cell.Of(QuotaText.NameIn(quota, QuotaEntityType.Ip)),
            Cell.Of(key),
            Cell.Fraction(quota.Values[key]),
            new Cell("") { Content = html => WriteButtons(html, quota, key) },
        ];

    private static void WriteButtons(Html html, ClientQuota quota, string key)
    {
        FormValues values = QuotaActions.ValuesOf(quota, key);
        FormMarkup.WriteDialog(html, QuotaActions.Change, values, "Change");
        FormMarkup.WriteButton(html, QuotaActions.Remove, values, $"{key} of {QuotaText.Of(quota.Entity)}");
    }
}
