using Moldau.Simulation;

namespace Moldau.ObjectStores.Tests;

public sealed class StoreCheckTests
{
    [Fact]
    public async Task A_store_that_ignores_the_condition_fails_that_step_only()
    {
        using var store = new SimulatedObjectStore(RealScheduler);
        store.BeforeRequest = request =>
            request.Kind == StoreRequestKind.PutIfAbsent ? store.Inner.DeleteAsync([request.Key], Token) : Task.CompletedTask;
        List<CheckedStep> steps = await StoreCheck.RunAsync(store, RealScheduler, Token).ToListAsync(Token);
        Assert.Equal("write only if absent", Assert.Single(steps, static step => step.Failure is not null).Name);
        Assert.Empty(store.Memory.Keys);
    }

    [Fact]
    public async Task The_probe_of_a_node_only_reads()
    {
        using var store = new SimulatedObjectStore(RealScheduler);
        await StoreCheck.ProbeAsync(store, Token);
        Assert.Equal((2, 1, 1), (store.Requests, store.RequestsOf(StoreRequestKind.List), store.RequestsOf(StoreRequestKind.Get)));
    }
}
