using Moldau.Client;
using Moldau.Operations.Registries;
using Moldau.Protocol;
using Moldau.Web.Markup;

namespace Moldau.Web.Pages;

/// <summary>Lists the subjects of the schema registry by name, in pages.</summary>
internal static class SchemasPage
{
    private const int PageSize = 100;

    /// <summary>Writes the page.</summary>
    public static async Task WriteAsync(PageRequest page, Html html)
    {
        var list = new NamedList(page, PageSize);
        (int count, IReadOnlyList<SubjectVersion> latest) = await FindAsync(page, list);
        var table = new Table(new("Subject", "subject"), new("Version", "version", true), new("Id", "id", true), new("Type", "type"));
        foreach (SubjectVersion each in latest)
        {
            Cell subject = new(each.Subject) { Link = $"schema?subject={Uri.EscapeDataString(each.Subject)}" };
            table.Add(subject, Cell.Id(each.Version), Cell.Id(each.Schema.Id), Cell.Of(SubjectVersion.NameOf(each.Schema.Type)));
        }

        PageFrame.Begin(
            html,
            "Schemas",
            "schemas",
            actions: page.Schemas.CanChange ? static bar => bar.Link("Register schema", "edit-schema", Emphasis.Primary) : null
        );
        html.Write($"<form action=\"schemas\">");
        list.WriteField(html, "Subject", "orders-*");
        html.Write($"<button>Show</button></form>");
        list.Write(
            html,
            table,
            count,
            "subject",
            page.Schemas.CanChange
                ? "There are no schemas that you may see."
                : "There are no schemas that you may see. Serializers register them with a registry: 'moldau start --registry 8081'."
        );
        PageFrame.End(html);
    }

    private static async Task<(int Count, IReadOnlyList<SubjectVersion> Latest)> FindAsync(PageRequest page, NamedList list)
    {
        try
        {
            using RegistryApi registry = await page.Schemas.OpenAsync();
            string[] subjects = list.Select(await registry.SubjectsAsync(), static subject => subject);
            return (
                subjects.Length,
                await registry.FindAsync(list.Needed(subjects).Select(static subject => (subject, RegistryApi.Latest)))
            );
        }
        catch (KafkaException e) when (e.Code == ErrorCode.UnknownTopicOrPartition)
        {
            return (0, []);
        }
    }
}
