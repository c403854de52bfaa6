using Moldau.Web.Forms;
using Moldau.Web.Markup;

namespace Moldau.Web;

/// <summary>
/// Writes what all pages have in common. All addresses are relative to the page, and all pages are in one folder, so that the console works
/// below any path of a proxy.
/// </summary>
internal static class PageFrame
{
    // Each icon is a path in a square of 16 units.
    private static readonly (string Address, string Title, string Icon)[] Sections =
    [
        ("./", "Overview", "M2 2h5v7H2zM9 2h5v4H9zM9 8h5v6H9zM2 11h5v3H2z"),
        ("topics", "Topics", "M8 2l6 3-6 3-6-3zM2 8l6 3 6-3M2 11l6 3 6-3"),
        ("records", "Records", "M7 2.5a4.5 4.5 0 100 9 4.5 4.5 0 000-9zM10.5 10.5L14 14"),
        ("groups", "Groups", "M2 8h4M6 8l4-4.5h4M6 8h8M6 8l4 4.5h4"),
        ("schemas", "Schemas", "M6 2C3 2 5.5 8 2 8c3.5 0 1 6 4 6M10 2c3 0 .5 6 4 6-3.5 0-1 6-4 6"),
        ("connectors", "Connectors", "M5.5 1.5v3.5M10.5 1.5v3.5M3.5 5h9v3a4.5 4.5 0 01-9 0zM8 12.5v2"),
        ("tables", "Tables", "M2 3h12v10H2zM2 6.5h12M6.5 3v10"),
        ("mirrors", "Mirrors", "M8 1.5v13M5.5 4L2 12h3.5zM10.5 4L14 12h-3.5z"),
        ("transactions", "Transactions", "M2 5h11M10.5 2.5L13 5l-2.5 2.5M14 11H3M5.5 8.5L3 11l2.5 2.5"),
        ("clients", "Clients", "M2 3h12v8H2zM5 14h6M8 11v3"),
        ("usage", "Usage", "M3 14V9M8 14V2M13 14V6"),
        ("events", "Events", "M1.5 8h3l2-5 3 10 2-5h3"),
        ("brokers", "Brokers", "M2 2.5h12V7H2zM2 9h12v4.5H2zM4.5 4.75h1M4.5 11.25h1"),
        ("reassignments", "Reassignments", "M2 4h3l5 8h4M2 12h3l5-8h4M12 2l2 2-2 2M12 10l2 2-2 2"),
        ("backup", "Backup", "M2 3h12v3H2zM3 6v7.5h10V6M6.5 9h3"),
        ("users", "Users", "M8 2a3 3 0 100 6 3 3 0 000-6zM2.5 14c1-5 10-5 11 0"),
    ];

    /// <summary>Begins a page.</summary>
    /// <param name="html">The page.</param>
    /// <param name="title">The title.</param>
    /// <param name="section">The address of the section that the page belongs to.</param>
    /// <param name="refreshSeconds">How often the page is read again; 0: never.</param>
    /// <param name="actions">Writes the buttons beside the title; null for none.</param>
    public static void Begin(Html html, string title, string section, int refreshSeconds = 0, Action<ActionBar>? actions = null)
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
            html.Write($"<form method=\"post\" action=\"logout\"><input type=\"hidden\" name=\"token\" value=\"{html.FormToken}\">");
            html.Write($"<span>{reader}</span><button>Log out</button></form>");
        }

        html.Write($"</div><p id=\"stale\" role=\"status\" hidden></p></header>");
        WriteSections(html, section);
        html.Write(
            $"<main id=\"main\" data-refresh=\"{refreshSeconds}\"><div class=\"title\"><h1>{Names.Shown(title)}</h1><div class=\"actions\">"
        );
        actions?.Invoke(new ActionBar(html));
        html.Write($"</div></div>");
        if (html.Outcome is { } outcome)
            WriteOutcome(html, outcome);
        html.MarkTop();
    }

    /// <summary>Ends a page.</summary>
    public static void End(Html html) => html.Write($"</main></body></html>");

    private static void WriteOutcome(Html html, Outcome outcome)
    {
        (string tone, string mark) = outcome.IsConfirmed ? ("good", "✓") : ("warn", "▲ Accepted, but not confirmed:");
        html.Write($"<div id=\"outcome\" role=\"status\"><p class=\"health {tone}\">{mark} {outcome.Text}</p>");
        foreach (string warning in outcome.Warnings)
            html.Write($"<p class=\"warning\">Warning: {ErrorWords.In(warning)}.</p>");
        html.Write($"</div>");
    }

    private static void WriteSections(Html html, string current)
    {
        html.Write($"<nav aria-label=\"Sections\">");
        foreach ((string address, string name, string icon) in Sections)
        {
            html.Write(
                $"""
                <a href="{address}" aria-current="{(
                    address == current ? "page" : "false"
                )}"><svg viewBox="0 0 16 16" aria-hidden="true"><path d="{icon}"/></svg>{name}</a>
                """
            );
        }

        html.Write($"</nav>");
    }
}
