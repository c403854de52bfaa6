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

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_store_fails_that_refuses_a_later_write_but_lets_racing_ones_win_or_replaces_the_object(bool isRace)
    {
        using var store = new SimulatedObjectStore(RealScheduler);
        int writes = 0;
        store.BeforeRequest = request =>
            request.Kind != StoreRequestKind.PutIfAbsent
                ? Task.CompletedTask
                : (++writes, isRace) switch
                {
                    (2, true) => store.Inner.DeleteAsync([request.Key], Token),
                    (2, false) => store.Inner.PutAsync(request.Key, new byte[] { 9 }, Token),
                    _ => Task.CompletedTask,
                };
        CheckedStep failed = Assert.Single(await StoreCheck.RunAsync(store, RealScheduler, Token).ToListAsync(Token), static step =>
            step.Failure is not null
        );
        Assert.Contains(isRace ? "2 of 4 writers" : "replaces the object", failed.Failure!.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(1, null)]
    [InlineData(5, "not implemented")]
    public async Task Conditional_writes_may_fail_only_for_the_losers_of_the_race(int failures, string? expected)
    {
        using var store = new SimulatedObjectStore(RealScheduler);
        store.BeforeRequest = request =>
            request.Kind == StoreRequestKind.PutIfAbsent && failures-- > 0
                ? throw new ObjectStoreException(ObjectStoreFailure.Invalid, "not implemented")
                : Task.CompletedTask;
        List<CheckedStep> steps = await StoreCheck.RunAsync(store, RealScheduler, Token).ToListAsync(Token);
        Assert.Equal(expected, steps.Find(static step => step.Failure is not null)?.Failure!.Message);
    }

    [Fact]
    public async Task The_probe_of_a_node_only_reads()
    {
        using var store = new SimulatedObjectStore(RealScheduler);
        await StoreCheck.ProbeAsync(store, Token);
        Assert.Equal((2, 1, 1), (store.Requests, store.RequestsOf(StoreRequestKind.List), store.RequestsOf(StoreRequestKind.Get)));
    }
}
