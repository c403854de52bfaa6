using System.Text.Json.Nodes;
using Moldau.Client.Admin;
using Moldau.Processes;
using Moldau.Protocol;
using Moldau.Testing;

namespace Moldau.Cli.Tests.Teams;

/// <summary>Tests that <c>moldau usage</c> calls a topic unused only if no broker can have missed a client.</summary>
public sealed class UnusedTopicTests : IAsyncLifetime
{
    private TestKafka kafka = null!;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        kafka = await TestKafka.StartAsync(nodes: 3);
        NewTopic[] topics =
        [
            new("idle")
            {
                Assignment =
                [
                    [1],
                ],
            },
            new("weekly")
            {
                Assignment =
                [
                    [3, 1],
                ],
            },
        ];
        await kafka.Client.Admin.Topics.CreateAsync(topics, cancellation: Cancellation);
        await WaitUntilUnusedAsync();
    }

    public ValueTask DisposeAsync() => kafka.DisposeAsync();

    [Fact]
    public async Task A_topic_is_not_unused_after_the_broker_that_saw_its_client_has_left()
    {
        await kafka.ProduceAsync("weekly", "key", "value");
        var target = new Dictionary<TopicPartition, IReadOnlyList<int>?> { [new("weekly", 0)] = [1] };
        await kafka.Client.Admin.Replicas.ReassignAsync(target, cancellation: Cancellation);
        await SharedCluster.UntilAsync(async () => (await kafka.Client.Admin.Replicas.ListReassignmentsAsync(Cancellation)).Count == 0);
        await kafka.StopNodeAsync(3);
        Assert.Equal(["idle"], await UnusedAsync());

        await WaitUntilUnusedAsync();
    }

    [Fact]
    public async Task A_topic_is_not_unused_after_a_crash_of_the_broker_that_saw_its_client()
    {
        await kafka.ProduceAsync("weekly", "key", "value");
        kafka.Kill(3);
        await kafka.StartNodeAsync(3);
        Assert.Equal(["idle"], await UnusedAsync());
    }

    [Fact]
    public async Task A_broker_that_waits_for_the_quorum_keeps_its_times()
    {
        foreach (int node in (int[])[1, 2, 3])
            await kafka.StopNodeAsync(node);
        Task alone = kafka.StartNodeAsync(1);
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        for (int step = 0; step < 40 && await timer.WaitForNextTickAsync(Cancellation); step++)
            kafka.Clock.Skip(TimeSpan.FromSeconds(5));
        await Task.WhenAll(alone, kafka.StartNodeAsync(2), kafka.StartNodeAsync(3));
        Assert.Equal(["idle", "weekly"], await UnusedAsync());
    }

    // A broker dates a use or a new topic by its next sample, which may come just after a jump of the clock.
    private async Task WaitUntilUnusedAsync()
    {
        string[] unused = [];
        for (int jump = 0; jump < 3 && unused.Length < 2; jump++)
        {
            await kafka.AdvanceAsync(TimeSpan.FromDays(2));
            unused = await UnusedAsync();
        }

        Assert.Equal(["idle", "weekly"], unused);
    }

    private async Task<string[]> UnusedAsync()
    {
        string[] arguments = ["usage", "--unused", "--idle", "1d", "--json", "--bootstrap", kafka.BootstrapServers];
        Finished usage = await ChildProcess.RunAsync(MoldauCli.Executable, arguments, token: Cancellation);
        return [.. JsonNode.Parse(usage.Succeeded().Output)!["topics"]!.AsArray().Select(static topic => (string)topic!["name"]!)];
    }
}
