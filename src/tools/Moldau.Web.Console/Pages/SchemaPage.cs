using Moldau.Client.Schemas;
using Moldau.Operations.Registries;
using Moldau.Schemas;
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
                ? await registry.FindAsync(id, page["subject"])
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
        int[] versions = shown.Subject.Length == 0 ? [] : await registry.VersionsAsync(shown.Subject, includeDeleted: true);
        (string level, bool isOwn) = await registry.LevelAsync(shown.Subject);
        int? earlier = page.Number("since")
            ?? versions.Where(version => version < shown.Version).Select(static version => (int?)version).Max();
        SubjectVersion? compared = earlier is null ? null : await registry.FindAsync(shown.Subject, $"{earlier}");
        string text = SchemaText.Indent(shown.Schema.Type, shown.Schema.Text);
        bool canChange = page.Schemas.CanChange && shown.Subject.Length > 0;
        PageFrame.Begin(
            html,
            $"Schema {shown.Subject}",
            "schemas",
            actions: canChange ? bar => WriteActions(html, bar, shown, isOwn ? level : null) : null
        );
        html.Write(
            $"""
            <dl><dt>Version</dt><dd>{shown.Version}</dd><dt>Id</dt><dd>{shown.Schema.Id ?? 0}</dd>
            <dt>Language</dt><dd>{SubjectVersion.NameOf(shown.Schema.Type)}</dd>
            <dt>Compatibility</dt><dd>{level.ToLowerInvariant()}{(isOwn ? "" : ", as for all subjects")}</dd></dl>
            """
        );
        WriteForm(html, shown, versions, earlier);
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

    private static void WriteActions(Html html, ActionBar bar, SubjectVersion shown, string? level)
    {
        bar.Link(
            "Edit it as the next version",
            $"edit-schema?subject={Uri.EscapeDataString(shown.Subject)}&version={shown.Version}",
            Emphasis.Primary
        );
        bar.Form("Edit compatibility", "set-compatibility", ("subject", shown.Subject), () =>
        {
            html.Write($"<label>Compatibility <select name=\"level\"><option value=\"\">as for all subjects</option>");
            foreach (string name in CompatibilityNames.All)
                html.Write($"<option{new Flag("selected", name.Equals(level, StringComparison.OrdinalIgnoreCase))}>{name}</option>");
            html.Write($"</select></label><button>Set</button>");
        });
        bar.Form(
            "Delete",
            "delete-schema",
            ("subject", shown.Subject),
            () =>
                html.Write(
                    $"""
                    <p class="hint">Producers cannot use it any more. Records that were written with it can still be read.</p>
                    <label>What <select name="version">
                    <option value="{shown.Version}">version {shown.Version}</option><option value="">all versions</option></select></label>
                    <label>The subject, to confirm <input name="confirmed" required autocomplete="off"></label>
                    <button class="danger">Delete</button>
                    """
                ),
            Emphasis.Danger
        );
    }

    private static void WriteForm(Html html, SubjectVersion shown, int[] versions, int? earlier)
    {
        if (versions.Length < 2)
            return;
        html.Write($"<form action=\"schema\"><input type=\"hidden\" name=\"subject\" value=\"{shown.Subject}\">");
        WriteChoice(html, "Version", "version", versions, shown.Version);
        WriteChoice(html, "Changes since", "since", versions, earlier);
        html.Write($"<button>Show</button></form>");
    }

    private static void WriteChoice(Html html, string label, string name, int[] versions, int? chosen)
    {
        html.Write($"<label>{label} <select name=\"{name}\">");
        foreach (int version in versions)
            html.Write($"<option{new Flag("selected", version == chosen)}>{version}</option>");
        html.Write($"</select></label>");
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
