using Moldau.Operations.Connectors;
using Moldau.Security;
using Moldau.Web.Forms;
using Moldau.Web.Markup;
using Moldau.Web.Pages;
using Moldau.Web.Visitors;

namespace Moldau.Web.Actions;

/// <summary>Pauses, resumes and restarts connectors with their tasks.</summary>
internal static class ConnectorActions
{
    private const string Section = "connectors";

    private static readonly Field Connector = Field.Subject("name", "Connector");

    public static Form Pause { get; } =
        new("pause-connector", "Pause", "Pause", PauseAsync, Connector)
        {
            Section = Section,
            Hint =
                "Its tasks stop until it is resumed. Meanwhile the topics of a sink must keep their records, and the database of a source its log.",
        };

    public static Form Resume { get; } =
        new("resume-connector", "Resume", "Resume", ResumeAsync, Connector)
        {
            Section = Section,
            Hint = "Its tasks continue where they have stopped.",
        };

    public static Form Restart { get; } =
        new("restart-connector", "Restart", "Restart", RestartAsync, Connector, new("only-failed", "Only what has failed", FieldKind.Check))
        {
            Section = Section,
            Hint = "The connector and its tasks begin again at their committed offsets.",
        };

    private static async Task<Outcome> PauseAsync(FormRequest form)
    {
        await OrderAsync(form, await FindAsync(form), HttpMethod.Put, "pause");
        return await ReadBackAsync(form, "is paused", static now => now.Jobs.All(static job => job.State is "PAUSED" or "FAILED"));
    }

    private static async Task<Outcome> ResumeAsync(FormRequest form)
    {
        await OrderAsync(form, await FindAsync(form), HttpMethod.Put, "resume");
        return await ReadBackAsync(form, "is resumed", static now => !now.Jobs.Any(static job => job.State is "PAUSED" or "STOPPED"));
    }

    private static async Task<Outcome> RestartAsync(FormRequest form)
    {
        ConnectorStatus connector = await FindAsync(form);
        bool isOfFailed = form["only-failed"].Length > 0;
        if (isOfFailed && connector.Worst.State != "FAILED")
            throw PageRequest.Mistake("only-failed", "Nothing of this connector has failed.", 409);
        await OrderAsync(form, connector, HttpMethod.Post, $"restart?includeTasks=true&onlyFailed={(isOfFailed ? "true" : "false")}");
        return await ReadBackAsync(form, "is restarted", static now =>
            now.Jobs.All(static job => job.State is "RUNNING" or "PAUSED" or "STOPPED")
        );
    }

    private static Task<ConnectorStatus> FindAsync(FormRequest form) =>
        ConnectorAccess.FindAsync(form, form.Required("name"), AclOperation.Alter);

    private static async Task OrderAsync(FormRequest form, ConnectorStatus connector, HttpMethod method, string order)
    {
        await form.Connect!.SendAsync(method, ConnectApi.PathOf(connector.Name, order), null, form.Cluster.Cancellation);
        form.Logger.ConnectorOrdered(form.User ?? "ANONYMOUS", order, connector.Name);
    }

    private static async Task<Outcome> ReadBackAsync(FormRequest form, string result, Func<ConnectorStatus, bool> isReached)
    {
        string name = form.Required("name");
        ConnectorStatus? now = null;
        Outcome outcome = await form.ReadBackAsync(ConnectorPage.AddressOf(name), $"Connector {Names.Shown(name)} {result}.", async () =>
        {
            now = await form.Connect!.FindAsync(name, form.Cluster.Cancellation);
            return now is not null && isReached(now);
        });
        return now?.Worst is { State: "FAILED" } failed
            ? outcome with
            {
                Warnings = [.. outcome.Warnings, $"its {failed.Name} has failed: {failed.Cause.TrimEnd('.')}"],
            }
            : outcome;
    }
}
