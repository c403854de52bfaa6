using System.CommandLine;
using Moldau.Operations.Formats;
using Moldau.Output;
using Moldau.Tables;

namespace Moldau.Commands.Tables;

/// <summary><c>moldau table retry</c>.</summary>
internal static class TableRetryCommand
{
    private static readonly TimeSpan LookPause = TimeSpan.FromMilliseconds(250);

    private static readonly Argument<string> Name = new("TABLE") { Description = "The table." };

    private static readonly Option<double> Wait = new("--wait")
    {
        Description = "How long to wait for the worker to finish, in seconds. 0 only requests the retry.",
        HelpName = "SECONDS",
        DefaultValueFactory = static _ => 300,
    };

    public static Command Create() =>
        TableCommand
            .SetAction(
                new Command("retry", "Replay the error rows of a table. Those that fit by now become rows.") { Name, Wait },
                RunAsync
            )
            .WithExamples("moldau table retry orders");

    private static async Task<int> RunAsync(Session session)
    {
        string name = session.Parsed.GetValue(Name)!;
        TimeSpan wait = TimeArgument.Period(Wait.Name, session.Parsed.GetValue(Wait), TimeSpan.FromSeconds(1), "seconds");
        TableAdmin admin = TableCommand.AdminOf(session);
        long before = (await admin.DescribeAsync(name, session.Cancellation)).Status.RetriedRows;
        DateTimeOffset asked = await admin.RetryAsync(name, session.Cancellation);
        TableDescription table = await AwaitWorkerAsync(session, admin, asked, wait);
        TableStatus status = table.Status;
        if (session.Json)
            JsonText.Write(TableOutput.ToJson(table));
        bool isDone = status.LastRetry >= asked;
        if (!isDone && wait > TimeSpan.Zero)
        {
            string reason = status.Problem?.Message.TrimEnd('.') ?? $"no worker has finished it within {wait.TotalSeconds:0.#} s";
            Terminal.Error($"the retry of '{name}' is not done: {reason}. It stays requested: see 'moldau table describe {name}'.");
            return ExitCode.Failure;
        }

        string counts = $"{Numbers.Of(status.RetriedRows - before, "error row")} resolved, {Numbers.Of(status.ErrorRows)} left";
        if (!session.Json)
            Console.Out.WriteLine(Terminal.Printable(isDone ? $"retried {name}: {counts}" : $"requested a retry of {name}"));
        return ExitCode.Success;
    }

    private static async Task<TableDescription> AwaitWorkerAsync(Session session, TableAdmin admin, DateTimeOffset asked, TimeSpan wait)
    {
        long begun = session.Time.GetTimestamp();
        while (true)
        {
            TableDescription table = await admin.DescribeAsync(session.Parsed.GetValue(Name)!, session.Cancellation);
            if (
                table.Status.LastRetry >= asked
                || table.Status.State is TableState.Failing or TableState.Paused
                || session.Time.GetElapsedTime(begun) >= wait
            )
                return table;
            await Task.Delay(LookPause, session.Time, session.Cancellation);
        }
    }
}
