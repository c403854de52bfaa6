using Moldau.Web.Actions;
using Moldau.Web.Markup;
using Moldau.Web.Pages;

namespace Moldau.Web;

/// <summary>Lists the pages of the web console, and the forms that change something. All addresses are in one folder.</summary>
internal static class ConsolePages
{
    /// <summary>Gets the pages that are sent when they are complete, by path.</summary>
    public static IReadOnlyDictionary<string, Func<PageRequest, Html, Task>> All { get; } =
        new Dictionary<string, Func<PageRequest, Html, Task>>(StringComparer.Ordinal)
        {
            ["/"] = OverviewPage.WriteAsync,
            ["/topics"] = TopicsPage.WriteAsync,
            ["/topic"] = TopicPage.WriteAsync,
            ["/record"] = RecordPage.WriteAsync,
            ["/schemas"] = SchemasPage.WriteAsync,
            ["/schema"] = SchemaPage.WriteAsync,
            ["/groups"] = GroupsPage.WriteAsync,
            ["/group"] = GroupPage.WriteAsync,
            ["/offsets"] = OffsetsPage.WriteAsync,
            ["/users"] = UsersPage.WriteAsync,
            ["/access"] = AccessPage.WriteAsync,
            ["/quotas"] = QuotasPage.WriteAsync,
        };

    /// <summary>Gets what forms do, by path. Each returns the address that shows the result.</summary>
    public static IReadOnlyDictionary<string, Func<PageRequest, Task<string>>> Actions { get; } =
        new Dictionary<string, Func<PageRequest, Task<string>>>(StringComparer.Ordinal)
        {
            ["/create-topic"] = TopicActions.CreateAsync,
            ["/set-topic"] = TopicActions.SetAsync,
            ["/add-partitions"] = TopicActions.AddPartitionsAsync,
            ["/delete-topic"] = TopicActions.DeleteAsync,
            ["/write-record"] = RecordActions.WriteAsync,
            ["/copy-record"] = RecordActions.CopyAsync,
            ["/move-group"] = GroupActions.MoveAsync,
            ["/delete-group"] = GroupActions.DeleteAsync,
            ["/add-user"] = UserActions.AddAsync,
            ["/delete-user"] = UserActions.DeleteAsync,
            ["/add-permission"] = UserActions.AddPermissionAsync,
            ["/delete-permission"] = UserActions.DeletePermissionAsync,
            ["/set-quota"] = UserActions.SetQuotaAsync,
        };
}
