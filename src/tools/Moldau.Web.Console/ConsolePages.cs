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
            ["/tail"] = TailPage.WriteAsync,
            ["/schemas"] = SchemasPage.WriteAsync,
            ["/schema"] = SchemaPage.WriteAsync,
            ["/edit-schema"] = SchemaEditor.WriteAsync,
            ["/tables"] = TablesPage.WriteListAsync,
            ["/table"] = TablesPage.WriteDetailsAsync,
            ["/connectors"] = ConnectorsPage.WriteAsync,
            ["/mirrors"] = MirrorsPage.WriteListAsync,
            ["/mirror"] = MirrorsPage.WriteDetailsAsync,
            ["/groups"] = GroupsPage.WriteAsync,
            ["/group"] = GroupPage.WriteAsync,
            ["/offsets"] = OffsetsPage.WriteAsync,
            ["/clients"] = ClientsPage.WriteAsync,
            ["/client"] = ClientPage.WriteAsync,
            ["/events"] = EventsPage.WriteAsync,
            ["/transactions"] = TransactionsPage.WriteAsync,
            ["/brokers"] = BrokersPage.WriteAsync,
            ["/broker"] = BrokerPage.WriteAsync,
            ["/reassignments"] = ReassignmentsPage.WriteAsync,
            ["/backup"] = BackupPage.WriteAsync,
            ["/users"] = UsersPage.WriteAsync,
            ["/access"] = AccessPage.WriteAsync,
            ["/quotas"] = QuotasPage.WriteAsync,
            ["/usage"] = UsagePage.WriteAsync,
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
            ["/register-schema"] = SchemaActions.RegisterAsync,
            ["/set-compatibility"] = SchemaActions.SetLevelAsync,
            ["/delete-schema"] = SchemaActions.DeleteAsync,
            ["/pause-table"] = TableActions.PauseAsync,
            ["/resume-table"] = TableActions.ResumeAsync,
            ["/retry-table"] = TableActions.RetryAsync,
            ["/pause-mirror"] = static form => MirrorsPage.SetPausedAsync(form, isPaused: true),
            ["/resume-mirror"] = static form => MirrorsPage.SetPausedAsync(form, isPaused: false),
            ["/terminate-transaction"] = ClusterActions.TerminateAsync,
            ["/set-broker"] = ClusterActions.SetOfBrokerAsync,
            ["/move-group"] = GroupActions.MoveAsync,
            ["/delete-group"] = GroupActions.DeleteAsync,
            ["/add-user"] = UserActions.AddAsync,
            ["/delete-user"] = UserActions.DeleteAsync,
            ["/add-permission"] = UserActions.AddPermissionAsync,
            ["/delete-permission"] = UserActions.DeletePermissionAsync,
            ["/set-quota"] = UserActions.SetQuotaAsync,
        };

    /// <summary>Gets the pages that answer a form without changing anything, by path.</summary>
    public static IReadOnlyDictionary<string, Func<PageRequest, Html, Task>> Previews { get; } =
        new Dictionary<string, Func<PageRequest, Html, Task>>(StringComparer.Ordinal) { ["/check-schema"] = SchemaEditor.CheckAsync };

    /// <summary>Gets the forms that are shown again below their failure, because their text is too long to type twice, by path.</summary>
    public static IReadOnlyDictionary<string, Action<PageRequest, Html>> Corrections { get; } =
        new Dictionary<string, Action<PageRequest, Html>>(StringComparer.Ordinal)
        {
            ["/write-record"] = RecordForm.WriteAgain,
            ["/check-schema"] = SchemaEditor.WriteAgain,
            ["/register-schema"] = SchemaEditor.WriteAgain,
        };
}
