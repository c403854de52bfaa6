using Moldau.Broker.Controllers;
using Moldau.Broker.Tests.Node;
using Moldau.Broker.Tests.Scheduling;
using Moldau.Protocol;

namespace Moldau.Broker.Tests.Controllers;

public sealed class BacklogFilterTests : IDisposable
{
    private readonly ManualScheduler scheduler = new();
    private readonly LoggedLines log = new();
    private readonly BacklogFilter filter;
    private long? cutOffSinceMs = 1;

    public BacklogFilterTests() => filter = new BacklogFilter(_ => Task.FromResult(cutOffSinceMs), scheduler, log);

    public void Dispose() => log.Dispose();

    [Fact]
    public async Task Every_attempt_in_the_queue_is_refused_and_a_repetition_after_a_second_is_not()
    {
        Assert.True(await RefusesAsync("a", 5));
        scheduler.Advance(999);
        Assert.True(await RefusesAsync("a", 6));
        scheduler.Advance(1);
        Assert.False(await RefusesAsync("a", 7));
    }

    /// <summary>The broker was cut off from clients too: TCP delivers the requests of closed connections late and in any order.</summary>
    [Fact]
    public async Task An_old_request_is_refused_after_newer_ones_were_served()
    {
        Assert.True(await RefusesAsync("a", 50));
        scheduler.Advance(2_000);
        Assert.False(await RefusesAsync("a", 51));
        Assert.True(await RefusesAsync("a", 20));
        Assert.True(await RefusesAsync("a", 50));
        Assert.True(await RefusesAsync("b", 90));
    }

    [Fact]
    public async Task Each_interruption_is_logged_once_and_refuses_a_client_again()
    {
        Assert.True(await RefusesAsync("a", 1));
        Assert.True(await RefusesAsync("b", 1));
        Assert.Single(log.Of(15));
        scheduler.Advance(20_000);
        cutOffSinceMs = 2;
        Assert.True(await RefusesAsync("a", 2));
        cutOffSinceMs = null;
        Assert.False(await RefusesAsync("a", 1));
        Assert.Equal(2, log.Of(15).Count());
    }

    [Theory]
    [InlineData(ApiKey.DescribeQuorum)]
    [InlineData(ApiKey.ListPartitionReassignments)]
    [InlineData(ApiKey.AllocateProducerIds)]
    [InlineData(ApiKey.AlterClientQuotas)]
    public async Task Reads_and_requests_that_clients_do_not_repeat_are_served(ApiKey api) =>
        Assert.False(await filter.RefusesAsync(1, api, "a", 1));

    [Fact]
    public async Task Clients_that_cannot_be_remembered_are_served()
    {
        for (int i = 0; i < BacklogFilter.ClientsPerBroker; i++)
            Assert.True(await RefusesAsync($"client-{i}", 1));
        Assert.False(await RefusesAsync("another", 1));
    }

    private Task<bool> RefusesAsync(string client, int correlationId) => filter.RefusesAsync(1, ApiKey.DeleteTopics, client, correlationId);
}
