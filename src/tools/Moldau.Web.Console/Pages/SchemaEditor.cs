using Moldau.Client;
using Moldau.Client.Schemas;
using Moldau.Client.Schemas.Registry;
using Moldau.Declarative;
using Moldau.Operations.Registries;
using Moldau.Protocol;
using Moldau.Web.Actions;
using Moldau.Web.Forms;
using Moldau.Web.Markup;
using Moldau.Web.Schemas;

namespace Moldau.Web.Pages;

/// <summary>Lets a visitor write the first or the next version of a subject, and check it before he registers it.</summary>
internal static class SchemaEditor
{
    /// <summary>Writes the page. The form begins with a version of the subject, if it has one.</summary>
    public static async Task WriteAsync(PageRequest page, Html html)
    {
        string subject = page.Exact("subject");
        if (!page.Schemas.CanChange)
            throw new PageException(409, ConsoleSchemas.WhyUnchangeable);
        SubjectVersion? shown = subject.Length == 0 ? null : await ReadAsync(page, subject);
        PageFrame.Begin(html, shown is null ? "New schema" : $"Next version of {subject}", "schemas");
        FormMarkup.Write(html, SchemaActions.Register, ValuesOf(subject, shown?.Schema), page.Back ?? "schemas");
        PageFrame.End(html);
    }

    /// <summary>Writes whether the registry would accept the schema of a form, what it changes, and the form again.</summary>
    public static async Task CheckAsync(FormRequest form, Html html)
    {
        string subject = form.Required("subject");
        SchemaDocument schema = SchemaActions.SchemaOf(form);
        using RegistryApi registry = form.Schemas.OpenToChange(form.Cluster.Timeout);
        SubjectVersion? latest = await FindAsync(registry, subject, null);
        string[] objections = await registry.CheckAsync(subject, schema);
        PageFrame.Begin(html, latest is null ? "New schema" : $"Next version of {subject}", "schemas");
        if (objections.Length == 0)
            html.Write($"<p class=\"health good\">✓ It is valid, and compatible.</p>");
        else
            html.Write($"<p class=\"health bad\">✗ The registry would refuse it:</p>");
        html.Write($"<ul class=\"problems\">");
        foreach (string objection in RegistryReasons.In(objections))
            html.Write($"<li>{objection}</li>");
        html.Write($"</ul>");
        FormMarkup.Write(html, form.Form, new FormValues(form), form.Back ?? "schemas");
        if (latest is not null)
            SchemaPage.WriteChanges(html, latest, SchemaText.Indent(schema.Type, schema.Text));
        PageFrame.End(html);
    }

    // From the topic, like the other pages: a registry would wait for a silent broker, and not tell which it is.
    private static async Task<SubjectVersion?> ReadAsync(PageRequest page, string subject)
    {
        try
        {
            using RegistryApi registry = await page.Schemas.OpenAsync();
            return await FindAsync(registry, subject, page.Number("version"));
        }
        catch (KafkaException e) when (e.Code == ErrorCode.UnknownTopicOrPartition)
        {
            return null;
        }
    }

    private static async Task<SubjectVersion?> FindAsync(RegistryApi registry, string subject, int? version)
    {
        try
        {
            return await registry.FindAsync(subject, version is null ? RegistryApi.Latest : $"{version}");
        }
        catch (SchemaRegistryException e) when (e.Status == 404 && version is null)
        {
            return null;
        }
    }

    private static FormValues ValuesOf(string subject, SchemaDocument? schema)
    {
        if (schema is null)
            return new FormValues(("subject", subject));
        IEnumerable<string> uses = schema.References.Select(static each => $"{each.Name}={each.Subject}:{each.Version}");
        return new FormValues(
            ("subject", subject),
            ("type", $"{schema.Type}"),
            ("schema", SchemaText.Indent(schema.Type, schema.Text)),
            ("references", string.Join('\n', uses))
        );
    }
}
