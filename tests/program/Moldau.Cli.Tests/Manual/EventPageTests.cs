using Moldau.Insight;

namespace Moldau.Cli.Tests.Manual;

/// <summary>Checks the table of events against their catalog. With MOLDAU_WRITE_DOCS=1 the test updates the table.</summary>
public sealed class EventPageTests
{
    private const string Head = "| id | kind | level | about | when | fields |\n|---:|---|---|---|---|---|\n";

    [Fact]
    public Task The_table_of_events_is_up_to_date() =>
        GeneratedTable.CheckAsync("docs/reference/events.md", Head, string.Concat(EventCatalog.All.Select(RowOf)), typeof(EventPageTests));

    private static string RowOf(EventKind kind)
    {
        IEnumerable<string> fields = kind.Template.Split('{').Skip(1).Select(static part => part.Split('}')[0]).Except(["subject"]);
        return $"| {kind.Id} | `{kind.Name}` | {(kind.IsWarning ? "warn" : "info")} | {kind.SubjectType} | {kind.Meaning} | {string.Join(", ", fields)} |\n";
    }
}
