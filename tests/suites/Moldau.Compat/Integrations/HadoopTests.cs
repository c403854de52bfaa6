using Confluent.Kafka;
using Moldau.Compat.Security;
using Moldau.Processes;

namespace Moldau.Compat.Integrations;

/// <summary>Tests <c>examples/integrations/hadoop</c>.</summary>
[Trait("category", "long")]
public sealed class HadoopTests(LoginNode node) : IClassFixture<LoginNode>
{
    private const int JavaRelease = 11;
    private readonly OrderTopics _topics = new(node.PlainBootstrap);

    [Fact]
    public async Task Each_large_order_is_copied_once_over_TLS_although_a_task_fails()
    {
        using var job = new ExampleJob("hadoop");
        await job.CompileAsync(JavaRelease, "RefusedRecord");
        await _topics.CreateAsync();
        await _topics.WriteOtherRecordsAsync();
        await _topics.WriteOrdersAsync();
        string[] login = await ExampleJob.LoginAsync(node);

        // Each task writes about 300 records, so the second one fails within its transaction.
        Finished failed = await RunAsync(job, [.. login, .. ExampleJob.RefusedRecord(450)]);

        Assert.Contains("RecordTooLargeException", failed.Errors, StringComparison.Ordinal);
        Assert.Equal(1, failed.ExitCode);
        Assert.InRange(_topics.ReadOutput().Length, 1, _topics.LargeOrders.Length - 1);

        Finished repeated = (await RunAsync(job, login)).Succeeded();

        await _topics.AssertLargeOrdersAsync();
        for (int offset = 0; offset < 3; offset++)
            Assert.Contains($"Skipped offset {offset} of {_topics.Input}-0", failed.Errors + repeated.Errors, StringComparison.Ordinal);

        await _topics.WriteOrdersAsync();
        (await RunAsync(job, login)).Succeeded();

        await _topics.AssertLargeOrdersAsync();
    }

    [Fact]
    public async Task Speculative_repeated_and_stalled_attempts_write_each_record_once()
    {
        using var job = new ExampleJob("hadoop");
        await job.CompileAsync(JavaRelease, "HadoopAttempts");
        await _topics.CreateAsync();
        await _topics.WriteOrdersAsync();
        // Without lingering, the records of the stalled attempt reach the node before it is fenced.
        string client = job.ClientFile($"bootstrap.servers={node.PlainBootstrap}", "linger.ms=0");

        Finished attempts = await job.RunJavaAsync("HadoopAttempts", client, _topics.Input, _topics.Output);

        Assert.Equal(
            [
                "speculative wrote",
                "overtaken wrote nothing",
                "unreported wrote",
                "repeated wrote nothing",
                "successor wrote",
                "stalled failed",
            ],
            attempts.Succeeded().Lines
        );
        await _topics.AssertLargeOrdersAsync();
        Assert.True(_topics.ReadOutput(IsolationLevel.ReadUncommitted).Length > _topics.LargeOrders.Length, "no record was aborted");
    }

    private Task<Finished> RunAsync(ExampleJob job, string[] client) =>
        job.RunJavaAsync(
            "example.LargeOrders",
            $"-Dhadoop.tmp.dir={job.Folder}",
            $"-Dmapreduce.jobtracker.staging.root.dir={job.Folder}/staging",
            job.ClientFile(client),
            _topics.Input,
            _topics.Output
        );
}
