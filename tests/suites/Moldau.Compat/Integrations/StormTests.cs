using Moldau.Compat.ExactlyOnce;
using Moldau.Compat.Security;
using Moldau.Processes;

namespace Moldau.Compat.Integrations;

/// <summary>Tests <c>examples/integrations/storm</c> in a local cluster.</summary>
[Trait("category", "long")]
public sealed class StormTests(LoginNode node) : IClassFixture<LoginNode>
{
    private readonly OrderTopics _topics = new(node.PlainBootstrap);

    [Fact]
    public async Task Spout_and_bolt_copy_each_large_order_over_TLS_although_a_write_fails()
    {
        using var job = new ExampleJob("storm");
        await using RunningProgram topology = await StartAsync(job, "example.LargeOrders", refusedRecord: 450);

        await AssertReachedAsync(topology, _topics.ReadDistinct, _topics.LargeOrders);
        Assert.Contains("RecordTooLargeException", topology.Log, StringComparison.Ordinal);

        await _topics.WriteOrdersAsync();

        await AssertReachedAsync(topology, _topics.ReadDistinct, _topics.LargeOrders);
    }

    [Fact]
    public async Task Trident_counts_each_order_once_over_TLS_although_a_batch_is_replayed()
    {
        using var job = new ExampleJob("storm");
        // The totals are written after the state has changed, so the replay meets sums that include the batch.
        await using RunningProgram topology = await StartAsync(job, "example.CustomerTotals", refusedRecord: 4);

        await AssertReachedAsync(topology, _topics.ReadLatest, _topics.Totals);
        Assert.Contains("RecordTooLargeException", topology.Log, StringComparison.Ordinal);

        await _topics.WriteOrdersAsync();

        await AssertReachedAsync(topology, _topics.ReadLatest, _topics.Totals);
    }

    private async Task<RunningProgram> StartAsync(ExampleJob job, string main, int refusedRecord)
    {
        await job.CompileAsync(release: 17, "RefusedRecord", "LocalStorm");
        await _topics.CreateAsync();
        await _topics.WriteOtherRecordsAsync();
        await _topics.WriteOrdersAsync();
        string client = job.ClientFile([.. await ExampleJob.LoginAsync(node), .. ExampleJob.RefusedRecord(refusedRecord)]);
        string[] arguments = job.Java($"-Dstorm.jar={job.Jar}", "LocalStorm", main, client, _topics.Input, _topics.Output);
        var topology = new RunningProgram(ChildProcess.Describe(ForeignProgramFinder.Java.Path!, arguments));
        topology.Start();
        return topology;
    }

    private static async Task AssertReachedAsync(RunningProgram topology, Func<string[]> read, string[] expected)
    {
        string[] actual = await Client.EventuallyAsync(
            () => Task.FromResult(read()),
            records => records.SequenceEqual(expected) || topology.HasFailed,
            TestContext.Current.CancellationToken,
            patience: TimeSpan.FromMinutes(2),
            pause: TimeSpan.FromSeconds(1)
        );
        Assert.True(
            actual.SequenceEqual(expected),
            $"missing: {string.Join(", ", expected.Except(actual).Take(10))}\n"
                + $"unexpected: {string.Join(", ", actual.Except(expected).Take(10))}\n{topology.Log}"
        );
    }
}
