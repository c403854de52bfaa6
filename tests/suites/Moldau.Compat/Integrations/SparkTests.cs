using Moldau.Compat.Security;
using Moldau.Processes;

namespace Moldau.Compat.Integrations;

/// <summary>Tests the streaming job of <c>examples/integrations/spark</c>.</summary>
[Trait("category", "long")]
public sealed class SparkTests(LoginNode node) : IClassFixture<LoginNode>
{
    private readonly OrderTopics _topics = new(node.PlainBootstrap);

    [Fact]
    public async Task Each_order_counts_once_over_TLS_although_tasks_fail_and_a_batch_is_repeated()
    {
        using var job = new ExampleJob("spark");
        await job.CompileAsync(release: 17, "FailingSparkTask");
        await _topics.CreateAsync();
        await _topics.WriteOtherRecordsAsync();
        await _topics.WriteOrdersAsync();
        string client = job.ClientFile(await ExampleJob.LoginAsync(node)),
            checkpoint = Path.Combine(job.Folder, "checkpoint"),
            commit = Path.Combine(checkpoint, "commits", "0");

        Finished first = (await RunAsync("--master", "local[2,2]", "--conf", "spark.plugins=FailingSparkTask")).Succeeded();

        Assert.Contains("injected failure in stage 0", first.Errors, StringComparison.Ordinal);
        Assert.Contains("injected failure in stage 1", first.Errors, StringComparison.Ordinal);
        Assert.Contains("not orders in batch 0: 3", first.Errors, StringComparison.Ordinal);
        Assert.Equal(_topics.Totals, _topics.ReadLatest());

        // The checkpoint of a driver that died after it had written the output.
        File.Delete(commit);
        File.Delete(Path.Combine(checkpoint, "commits", ".0.crc"));
        int written = _topics.ReadOutput().Length;
        Finished repeated = await RunAsync();

        // Connector 4.1.1 throws when it reports the progress of a repeated batch, which is committed by then (SPARK-55271).
        if (!repeated.Errors.Contains("KafkaMicroBatchStream$.metrics", StringComparison.Ordinal))
            repeated.Succeeded();
        Assert.True(File.Exists(commit), repeated.Errors);
        Assert.Equal(_topics.Totals, _topics.ReadOutput()[written..].Order());

        await _topics.WriteOrdersAsync();
        (await RunAsync()).Succeeded();

        Assert.Equal(_topics.Totals, _topics.ReadLatest());

        Task<Finished> RunAsync(params string[] options) =>
            job.RunSparkAsync(
                "spark-submit",
                [.. options, "--class", "example.CustomerTotals", job.Jar, client, _topics.Input, _topics.Output, checkpoint]
            );
    }
}
