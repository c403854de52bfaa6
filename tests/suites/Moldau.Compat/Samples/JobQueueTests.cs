using System.Collections.Concurrent;
using Moldau.Processes;

namespace Moldau.Compat.Samples;

/// <summary>Takes the Java worker of docs/tasks/job-queue.md through a slow job, an outage and a bug.</summary>
[Trait("category", "long")]
public sealed class JobQueueTests(NodeFixture node)
{
    /// <summary>The lowest limit of locks. Apache Kafka lets no more records pass one that is not finished.</summary>
    private const int Locks = 100;

    private const int Behind = 3 * Locks;

    private readonly string _name = NodeFixture.Name("mails");
    private readonly ConcurrentQueue<string> _printed = new();

    [Fact]
    public async Task Javas_share_consumer_gets_the_wide_window_the_back_off_and_complete_dead_letters()
    {
        Assert.SkipWhen(node.IsKafka, "Apache Kafka 4.4 has neither");
        Client.Require(ForeignProgramFinder.Javac);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        stop.CancelAfter(TimeSpan.FromMinutes(10));
        string folder = Directory.CreateDirectory(node.PathOf(_name)).FullName;
        await PrepareAsync(folder, stop.Token);
        Task workers = Task.WhenAll(WorkAsync(folder, stop.Token), WorkAsync(folder, stop.Token));
        try
        {
            await PlayAsync(folder, stop.Token);
        }
        finally
        {
            stop.Cancel();
            await workers.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            TestContext.Current.TestOutputHelper?.WriteLine(string.Join('\n', _printed.Where(static line => line != "sent quick")));
        }
    }

    private async Task PlayAsync(string folder, CancellationToken token)
    {
        await ProduceAsync("slow\n" + string.Concat(Enumerable.Repeat("quick\n", Behind)), token);
        await UntilAsync("sent slow", token);
        Assert.Equal(Behind, _printed.TakeWhile(static line => line != "sent slow").Count(static line => line == "sent quick"));

        await File.WriteAllTextAsync(Path.Join(folder, "outage"), "", token);
        await ProduceAsync("patient\n", token);
        await UntilAsync("failed patient, delivery 3", token);
        File.Delete(Path.Join(folder, "outage"));
        await UntilAsync("sent patient", token);

        await ProduceAsync("odd\n", token);
        await MoldauAsync($"consume dlq.{_name} --from beginning --max 1", null, token);
        await File.WriteAllTextAsync(Path.Join(folder, "fixed"), "", token);
        await MoldauAsync($"dlq redrive dlq.{_name} --origin {_name}", null, token);
        await UntilAsync("sent odd", token);
        Finished returned = await MoldauAsync(
            $"consume {_name} --from beginning --exit-at-end --grep odd --header type=welcome",
            null,
            token
        );
        Assert.Equal(["odd", "odd"], returned.Lines);
    }

    private async Task PrepareAsync(string folder, CancellationToken token)
    {
        string page = await File.ReadAllTextAsync(Path.Join(RepositoryFolder.Root, "docs", "tasks", "job-queue.md"), token);
        string Own(string text) => text.Replace("127.0.0.1:9092", node.Bootstrap).Replace("mailers", _name).Replace("mails", _name);
        await File.WriteAllTextAsync(Path.Join(folder, "Mailer.java"), Own(page.Split("```java")[1].Split("```")[0]), token);
        foreach (string command in Own(page.Split("```")[1]).Replace("\\\n", "").Split('\n', StringSplitOptions.RemoveEmptyEntries))
            await MoldauAsync(command["moldau ".Length..], null, token);
        await MoldauAsync($"config set group --name {_name} share.partition.max.record.locks={Locks}", null, token);
    }

    private Task<int> WorkAsync(string folder, CancellationToken token) =>
        ChildProcess.ReadLinesAsync(
            ChildProcess.Describe(
                "bash",
                ["-c", "cd \"$0\" && exec java -cp \"$1\" Mailer.java 2>&1", folder, Client.RequirePeer().Distribution.ToolsClassPath]
            ),
            _printed.Enqueue,
            Timeout.InfiniteTimeSpan,
            token
        );

    private Task<Finished> ProduceAsync(string jobs, CancellationToken token) =>
        MoldauAsync($"produce {_name} --header type=welcome", jobs, token);

    private async Task<Finished> MoldauAsync(string command, string? input, CancellationToken token)
    {
        string[] arguments = [.. command.Split(' ', StringSplitOptions.RemoveEmptyEntries), "--bootstrap", node.Bootstrap];
        return (await ChildProcess.RunAsync(MoldauProgram.BuiltExecutable(), arguments, input: input, token: token)).Succeeded();
    }

    private async Task UntilAsync(string line, CancellationToken token)
    {
        while (!_printed.Contains(line))
            await Task.Delay(50, token);
    }
}
