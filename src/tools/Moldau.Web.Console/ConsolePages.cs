using Moldau.Web.Actions;
using Moldau.Web.Forms;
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
            ["/connector"] = ConnectorPage.WriteAsync,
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

    /// <summary>Gets the forms, by path.</summary>
    public static IReadOnlyDictionary<string, Form> Actions { get; } =
        new[]
        {
            TopicActions.Create,
            TopicActions.AddPartitions,
            TopicActions.Trim,
            TopicActions.Delete,
            ConfigActions.SetOfTopic,
            ConfigActions.SetOfBroker,
            RecordActions.Produce,
            RecordActions.Copy,
            SchemaActions.Register,
            SchemaActions.SetLevel,
            SchemaActions.Delete,
            ConnectorActions.Pause,
            ConnectorActions.Resume,
            ConnectorActions.Restart,
            TableActions.Pause,
            TableActions.Resume,
            TableActions.Retry,
            MirrorActions.Pause,
            MirrorActions.Resume,
            TransactionActions.Abort,
            GroupActions.Reset,
            GroupActions.ConfirmReset,
            GroupActions.Delete,
            UserActions.Add,
            UserActions.Delete,
            AclActions.Add,
            AclActions.Remove,
            QuotaActions.Set,
            QuotaActions.Change,
            QuotaActions.Remove,
        }.ToDictionary(static form => $"/{form.Path}", StringComparer.Ordinal);

    /// <summary>Gets the search forms that stay when their page fails, by path.</summary>
    public static IReadOnlyDictionary<string, Action<Html, PageRequest>> Searches { get; } =
        new Dictionary<string, Action<Html, PageRequest>>(StringComparer.Ordinal)
        {
            ["/records"] = RecordsPage.WriteForm,
            ["/record"] = RecordPage.WriteRefusedForm,
            ["/tail"] = TailPage.WriteForm,
            ["/access"] = AccessPage.WriteForm,
            ["/usage"] = UsagePage.WriteForm,
        };
}
