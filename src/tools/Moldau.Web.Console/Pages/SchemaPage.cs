using Moldau.Client.Schemas;
using Moldau.Operations.Registries;
using Moldau.Schemas;
using Moldau.Web.Actions;
using Moldau.Web.Markup;
using Moldau.Web.Schemas;

namespace Moldau.Web.Pages;

/// <summary>Shows a version of a subject, and what has changed since another one.</summary>
internal static class SchemaPage
{
    /// <summary>Writes the page.</summary>
    public static async Task WriteAsync(PageRequest page, Html html)
    {
        using RegistryApi registry = await page.Schemas.OpenAsync();
        try
        {
            SubjectVersion shown = page.Number("id") is { } id
                ? await registry.FindAsync(id, page.Exact("subject"))
                : await registry.FindAsync(
                    page.Required("subject"),
                    page.Number("version") is { } number ? $"{number}" : RegistryApi.Latest
                );
            await WriteAsync(page, html, registry, shown);
        }
        catch (SchemaRegistryException e) when (e.Status == 404)
        {
            throw new PageException(404, "There is no such schema. It may have been deleted.");
        }
    }

    private static async Task WriteAsync(PageRequest page, Html html, RegistryApi registry, SubjectVersion shown)
    {
        int[] versions = shown.Subject.Length == 0 ? [] : await registry.VersionsAsync(shown.Subject, includeDeleted: true),
            live = shown.Subject.Length == 0 ? [] : await registry.LiveVersionsAsync(shown.Subject);
        bool isDeleted = shown.Subject.Length > 0 && !live.Contains(shown.Version);
        (string level, bool isOwn) = await registry.LevelAsync(shown.Subject);
        int? earlier = page.Number("since") ?? live.Where(version => version < shown.Version).Select(static version => (int?)version).Max();
        SubjectVersion? compared = earlier is null ? null : await registry.FindAsync(shown.Subject, $"{earlier}");
        string text = SchemaText.Indent(shown.Schema.Type, shown.Schema.Text);
        bool canChange = page.Schemas.CanChange && shown.Subject.Length > 0;
        PageFrame.Begin(
            html,
            $"Schema {shown.Subject}",
            "schemas",
            actions: canChange ? bar => WriteActions(bar, shown, isOwn ? level : "", live) : null
        );
        if (isDeleted)
            html.Write(
                $"<p class=\"warning\">This version is deleted. Producers cannot use it, but records that were written with it can be read.</p>"
            );
        html.Write(
            $"""
            <dl><dt>Version</dt><dd>{shown.Version}{(isDeleted ? " (deleted)" : "")}</dd><dt>Id</dt><dd>{shown.Schema.Id ?? 0}</dd>
            <dt>Language</dt><dd>{SubjectVersion.NameOf(shown.Schema.Type)}</dd>
            <dt>Compatibility</dt><dd>{level.ToLowerInvariant()}{(isOwn ? "" : ", as for all subjects")}</dd></dl>
            """
        );
        WriteForm(html, shown, versions, live, earlier);
        // Only JSON that could be indented has lines.
        if (shown.Schema.Type != SchemaType.Protobuf && text != shown.Schema.Text)
            JsonMarkup.WriteFoldable(html, text);
        else
            html.Write($"<pre tabindex=\"0\">{text}</pre>");
        WriteReferences(html, shown.Schema.References);
        if (compared is not null)
            WriteChanges(html, compared, text);
        if (!page.Schemas.CanChange)
            html.Write($"<p class=\"hint\">{ConsoleSchemas.WhyUnchangeable}</p>");
        PageFrame.End(html);
    }

    private static void WriteActions(ActionBar bar, SubjectVersion shown, string level, int[] live)
    {
        (string, string) subject = ("subject", shown.Subject);
        bar.Link(
            "Edit it as the next version",
            $"edit-schema?subject={Uri.EscapeDataString(shown.Subject)}&version={shown.Version}",
            Emphasis.Primary
        );
        if (live.Length > 0)
            bar.Open(SchemaActions.SetLevel, subject, ("level", level.ToLowerInvariant()));
        if (live.Contains(shown.Version))
            bar.Open(SchemaActions.Delete, subject, ("version", $"{shown.Version}"));
    }

    private static void WriteForm(Html html, SubjectVersion shown, int[] versions, int[] live, int? earlier)
    {
        if (versions.Length < 2)
            return;
        html.Write($"<form action=\"schema\"><input type=\"hidden\" name=\"subject\" value=\"{shown.Subject}\">");
        WriteChoice("Version", "version", shown.Version);
        WriteChoice("Changes since", "since", earlier);
        html.Write($"<button>Show</button></form>");

        void WriteChoice(string label, string name, int? chosen)
        {
            html.Write($"<label>{label} <select name=\"{name}\">");
            if (chosen is null)
                html.Write($"<option value=\"\">the one before</option>");
            foreach (int version in versions)
                html.Write(
                    $"<option value=\"{version}\"{new Flag("selected", version == chosen)}>{version}{(live.Contains(version) ? "" : " (deleted)")}</option>"
                );
            html.Write($"</select></label>");
        }
    }

    private static void WriteReferences(Html html, IReadOnlyList<SchemaReference> references)
    {
        if (references.Count == 0)
            return;
        html.Write($"<h2>Uses</h2><dl>");
        foreach (SchemaReference reference in references)
        {
            string address = $"schema?subject={Uri.EscapeDataString(reference.Subject)}&version={reference.Version}";
            html.Write($"<dt>{reference.Name}</dt><dd><a href=\"{address}\">{reference.Subject}, version {reference.Version}</a></dd>");
        }

        html.Write($"</dl>");
    }

    /// <summary>Writes in which lines an indented text differs from an earlier version.</summary>
    public static void WriteChanges(Html html, SubjectVersion compared, string text)
    {
        string earlier = SchemaText.Indent(compared.Schema.Type, compared.Schema.Text);
        html.Write($"<h2>Changes since version {compared.Version}</h2><pre tabindex=\"0\">");
        foreach ((string sign, string line) in LineChanges.Find(earlier.Split('\n'), text.Split('\n')))
        {
            if (sign == LineChanges.Same)
                html.Write($"  {line}\n");
            else
                html.Write($"<span class=\"{(sign == LineChanges.Added ? "good" : "bad")}\">{sign} {line}</span>\n");
        }

        html.Write($"</pre>");
    }
}
