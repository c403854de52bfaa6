using Moldau.Tables;
using Moldau.Web.Forms;

namespace Moldau.Web.Actions;

/// <summary>
/// Pauses, resumes and retries tables. The cluster checks the visitor's permissions, and records the change under that name.
/// </summary>
internal static class TableActions
{
    public static Form Pause { get; } =
        Of("pause-table", "Pause", "The worker stops writing the table. Its topic must keep the records until it is resumed.", PauseAsync);

    /// <summary>Gets the form that resumes a table. It never takes a destination from another cluster: only the command line does.</summary>
    public static Form Resume { get; } =
        Of(
            "resume-table",
            "Resume",
            "The worker continues where it has stopped, or at the start of a topic that was created again.",
            ResumeAsync
        );

    public static Form Retry { get; } =
        Of(
            "retry-table",
            "Retry error rows",
            "The worker replays the error rows in the background. Those that fit by now become rows.",
            RetryAsync
        );

    // The signature names no type of Moldau.Tables: all forms are created at the start, and a node without tables does not load that code.
    private static Form Of(string path, string title, string hint, Func<FormRequest, string, Task<Outcome>> change)
    {
        return new(path, title, title, RunAsync, Field.Subject("name", "Table")) { Section = "tables", Hint = hint };

        async Task<Outcome> RunAsync(FormRequest form)
        {
            try
            {
                return await change(form, form.Required("name"));
            }
            catch (TableException e)
            {
                throw new PageException(e.Failure == TableFailure.NotFound ? 404 : 409, e.Message);
            }
        }
    }

    private static async Task<Outcome> PauseAsync(FormRequest form, string name)
    {
        TableAdmin admin = AdminOf(form);
        await admin.PauseAsync(name, form.Cluster.Cancellation);
        return await form.ReadBackAsync(AddressOf(name), $"Table {name} is paused.", async () =>
            (await admin.DescribeAsync(name, form.Cluster.Cancellation)).Definition.IsPaused
        );
    }

    private static async Task<Outcome> ResumeAsync(FormRequest form, string name)
    {
        TableAdmin admin = AdminOf(form);
        TableProblem? problem = (await admin.DescribeAsync(name, form.Cluster.Cancellation)).Status.Problem;
        await admin.ResumeAsync(name, form.Cluster.Cancellation);
        if (problem?.Cause == TableFailure.Access)
            form.Afterwards.Warn($"resuming does not end this pause of '{name}': {problem.Message.TrimEnd('.')}");
        return await form.ReadBackAsync(AddressOf(name), $"Table {name} is resumed.", async () =>
            !(await admin.DescribeAsync(name, form.Cluster.Cancellation)).Definition.IsPaused
        );
    }

    private static async Task<Outcome> RetryAsync(FormRequest form, string name)
    {
        TableAdmin admin = AdminOf(form);
        await admin.RetryAsync(name, form.Cluster.Cancellation);
        return new Outcome(AddressOf(name), $"The worker is asked to replay the error rows of {name}. Their number here shows the result.");
    }

    private static TableAdmin AdminOf(FormRequest form) => new(form.Cluster.Client) { User = form.User };

    private static string AddressOf(string table) => $"table?name={Uri.EscapeDataString(table)}";
}
