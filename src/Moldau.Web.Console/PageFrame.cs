using Moldau.Web.Markup;

namespace Moldau.Web;

/// <summary>
/// Writes what all pages have in common. All addresses are relative to the page, and all pages are in one folder, so that the console works
/// below any path of a proxy.
/// </summary>
internal static class PageFrame
{
    private static readonly (string Address, string Title)[] Sections =
    [
        ("./", "Overview"),
        ("topics", "Topics"),
        ("records", "Records"),
        ("groups", "Groups"),
        ("schemas", "Schemas"),
        ("tables", "Tables"),
        ("transactions", "Transactions"),
        ("clients", "Clients"),
        ("events", "Events"),
        ("brokers", "Brokers"),
        ("reassignments", "Reassignments"),
        ("users", "Users"),
    ];

    /// <summary>Begins a page.</summary>
    /// <param name="html">The page.</param>
    /// <param name="title">The title.</param>
    /// <param name="section">The address of the section that the page belongs to.</param>
    /// <param name="refreshSeconds">How often the page is read again; 0: never.</param>
    public static void Begin(Html html, string title, string section, int refreshSeconds = 0)
    {
        html.Write(
            $"""
            <!doctype html>
            <html lang="en"><head><meta charset="utf-8"><title>{title} · {(html.Cluster.Length > 0 ? html.Cluster : "Moldau")}</title>
            <meta name="viewport" content="width=device-width, initial-scale=1"><link rel="icon" href="icon.svg">
            <link rel="stylesheet" href="console.css"><script src="console.js" defer></script></head>
            <body><a class="skip" href="#main">Skip to content</a>
            <header><div class="cluster"><span>Moldau</span><b>{html.Cluster}</b>
            """
        );
        if (html.Reader is { } reader)
        {
            html.BeginForm("logout");
            html.Write($"<span>{reader}</span><button>Log out</button></form>");
        }

        html.Write($"</div><nav aria-label=\"Sections\">");
        foreach ((string address, string name) in Sections)
        {
            if (address == section)
                html.Write($"<a href=\"{address}\" aria-current=\"page\">{name}</a>");
            else
                html.Write($"<a href=\"{address}\">{name}</a>");
        }

        html.Write($"</nav></header><main id=\"main\" data-refresh=\"{refreshSeconds}\"><h1>{title}</h1>");
        html.MarkTop();
    }

    /// <summary>Ends a page.</summary>
    public static void End(Html html) => html.Write($"</main></body></html>");
}
