using Moldau.Tables;

namespace Moldau.Web.Actions;

/// <summary>
/// Pauses, resumes and retries tables. The cluster checks the visitor's permissions, and records the change under that name.
/// </summary>
internal static class TableActions
{
    public static Task<string> PauseAsync(PageRequest form) =>
        ChangeAsync(form, static (admin, name, stop) => admin.PauseAsync(name, stop));

    /// <summary>Resumes a table. It never takes a destination from another cluster: only the command line does.</summary>
    public static Task<string> ResumeAsync(PageRequest form) =>
        ChangeAsync(form, static (admin, name, stop) => admin.ResumeAsync(name, stop));

    /// <summary>Asks the worker to replay the error rows, and does not wait for it.</summary>
    public static Task<string> RetryAsync(PageRequest form) =>
        ChangeAsync(form, static (admin, name, stop) => admin.RetryAsync(name, stop));

    private static async Task<string> ChangeAsync(PageRequest form, Func<TableAdmin, string, CancellationToken, Task> change)
    {
        string name = form.Required("name");
        try
        {
            await change(new TableAdmin(form.Cluster.Client) { User = form.User }, name, form.Cluster.Cancellation);
        }
        catch (TableException e)
        {
            throw new PageException(e.Failure == TableFailure.NotFound ? 404 : 409, e.Message);
        }

        return $"table?name={Uri.EscapeDataString(name)}";
    }
}
