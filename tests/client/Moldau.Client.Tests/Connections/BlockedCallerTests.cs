using Moldau.Client.Tests.Scripted;
using Moldau.Simulation;

namespace Moldau.Client.Tests.Connections;

/// <summary>
/// Tests that a caller that blocks the thread to which its calls return, as that of a user interface, does not hold up the other callers of
/// the client.
/// </summary>
public sealed class BlockedCallerTests
{
    [Fact]
    public void Others_get_the_connection_that_a_blocked_caller_has_opened() =>
        Run(async client =>
        {
            Block(() => client.ConnectAsync());
            await client.ConnectAsync();
        });

    [Theory, InlineData(false), InlineData(true)]
    public void Others_get_the_metadata_that_a_blocked_caller_has_requested(bool isQueued) =>
        Run(async client =>
        {
            await client.ConnectAsync();
            Task first = isQueued ? client.Cluster.RefreshAsync(CancellationToken.None) : Task.CompletedTask;
            Block(() => client.Cluster.RefreshAsync(CancellationToken.None));
            await client.Cluster.RefreshAsync(CancellationToken.None);
            await first;
        });

    private static void Block(Func<Task> call)
    {
        SynchronizationContext? own = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(new BlockedThread());
        _ = call();
        SynchronizationContext.SetSynchronizationContext(own);
    }

    private static void Run(Func<KafkaClient, Task> scenario)
    {
        using SimulatedWorld world = new(1);
        var cluster = new ScriptedCluster(world);
        world.Run(async () =>
        {
            await using KafkaClient client = cluster.Client(world);
            await scenario(client);
        });
    }

    private sealed class BlockedThread : SynchronizationContext
    {
        public override void Post(SendOrPostCallback d, object? state) { }
    }
}
