using Moldau.Compat.Adoption;
using Moldau.Processes;

namespace Moldau.Compat.ExactlyOnce;

/// <summary>Tests Kafka Streams with <c>exactly_once_v2</c> on a cluster that loses nodes.</summary>
[Trait("category", "long")]
public sealed class StreamsTests
{
    private readonly KafkaPeer _peer = Client.RequirePeer();
    private readonly MoldauProgram _moldau = new(MoldauProgram.BuiltExecutable());

    [Fact]
    public async Task Each_record_counts_once_while_nodes_and_instances_are_killed()
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        deadline.CancelAfter(TimeSpan.FromMinutes(12));
        await using var cluster = new MovingCluster(_moldau);
        await cluster.StartAsync(_moldau, deadline.Token);
        // So that the death of an instance is noticed early.
        await using var sums = new RunningSums(_peer, cluster.Client, cluster.Bootstrap, MovingCluster.Size, "session.timeout.ms=10000");
        await sums.CreateTopicsAsync();
        sums.Start();

        await ProcessAsync("all nodes run");
        for (int node = 0; node < MovingCluster.Size; node++)
        {
            await cluster.KillAsync(node);
            await ProcessAsync($"node {node + 1} is down");
            await cluster.RestartAsync(node, deadline.Token);
        }

        await sums.KillAsync(0);
        await ProcessAsync("one instance is down");
        await sums.StopAsync();

        async Task ProcessAsync(string state)
        {
            await sums.WriteAsync();
            await sums.CatchUpAsync(state, deadline.Token);
        }
    }
}
