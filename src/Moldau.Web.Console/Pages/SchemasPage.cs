using Moldau.Client;
using Moldau.Operations.Formats;
using Moldau.Operations.Registries;
using Moldau.Protocol;
using Moldau.Web.Markup;
using Moldau.Web.Schemas;

namespace Moldau.Web.Pages;

/// <summary>Lists the subjects of the schema registry by name, in pages.</summary>
internal static class SchemasPage
{
    private const int PageSize = 100;

    /// <summary>Writes the page.</summary>
    public static async Task WriteAsync(PageRequest page, Html html)
    {
        string wanted = page["q"];
        int number = Math.Max(1, page.Number("page") ?? 1);
        using RegistryApi registry = ConsoleSchemas.Of(page.Cluster).Open();
        string[] subjects = await FindAsync(registry, wanted);
        IReadOnlyList<SubjectVersion> latest = await registry.FindAsync(
            subjects.Skip((number - 1) * PageSize).Take(PageSize).Select(static subject => (subject, RegistryApi.Latest))
        );
        PageFrame.Begin(html, "Schemas", "schemas");
        html.Write(
            $"""
            <form action="schemas"><label>Subject <input name="q" value="{wanted}" placeholder="part of a name, or orders-*"></label>
            <button>Show</button></form>
            """
        );
        HtmlTable.Write(
            html,
            SubjectVersion.ListingOf(latest),
            wanted.Length > 0
                ? "There are no such subjects."
                : "There are no schemas. Serializers register them with a registry: 'moldau start --registry 8081'.",
            static subject => $"schema?subject={Uri.EscapeDataString(subject)}"
        );
        string others = $"q={Uri.EscapeDataString(wanted)}";
        html.Write($"<p class=\"hint\">{Numbers.Of(subjects.Length, "subject")}");
        if (number > 1)
            html.Write($" · <a href=\"schemas?{others}&page={number - 1}\">previous page</a>");
        if (number * PageSize < subjects.Length)
            html.Write($" · <a href=\"schemas?{others}&page={number + 1}\">next page</a>");
        html.Write($"</p>");
        PageFrame.End(html);
    }

    private static async Task<string[]> FindAsync(RegistryApi registry, string wanted)
    {
        string[] all;
        try
        {
            all = await registry.SubjectsAsync();
        }
        catch (KafkaException e) when (e.Code == ErrorCode.UnknownTopicOrPartition)
        {
            return [];
        }

        return wanted.Length == 0 ? all
            : NamePatterns.IsPattern(wanted) ? [.. NamePatterns.Filter(all, static subject => subject, [wanted])]
            : Array.FindAll(all, subject => subject.Contains(wanted, StringComparison.OrdinalIgnoreCase));
    }
}
