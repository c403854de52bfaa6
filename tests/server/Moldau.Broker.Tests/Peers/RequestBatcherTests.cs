using Moldau.Broker.Peers;
using Moldau.Client;
using Moldau.Protocol;

namespace Moldau.Broker.Tests.Peers;

public sealed class RequestBatcherTests
{
    [Fact]
    public void Busy_lanes_have_connections_of_their_own_up_to_a_limit()
    {
        const int Connections = RequestBatcher<int, int>.ConnectionsPerBroker;
        var batcher = new Batcher(answers: false);
        for (int lane = 0; lane < 2 * Connections; lane++)
            _ = batcher.AskAsync(lane);
        Assert.Equal(Connections, batcher.Routes.Take(Connections).Distinct().Count());
        Assert.Equal(Enumerable.Repeat(2, Connections), batcher.Routes.CountBy(static route => route).Select(static route => route.Value));
    }

    [Fact]
    public async Task Lanes_that_are_not_busy_at_the_same_time_use_one_connection()
    {
        var batcher = new Batcher(answers: true);
        for (int lane = 0; lane < 10; lane++)
            await batcher.AskAsync(lane);
        Assert.Single(batcher.Routes.Distinct());
    }

    [Fact]
    public async Task A_full_lane_refuses_further_items()
    {
        var batcher = new Batcher(answers: false);
        // The first one is on its way.
        for (int i = 0; i <= RequestBatcher<int, int>.ItemsPerLane; i++)
            Assert.False(batcher.AskAsync(lane: 0).IsCompleted);
        await Assert.ThrowsAsync<KafkaConnectionException>(() => batcher.AskAsync(lane: 0));
        Assert.False(batcher.AskAsync(lane: 1).IsCompleted);
    }

    private sealed class Batcher(bool answers) : RequestBatcher<int, int>
    {
        public List<Route> Routes { get; } = [];

        public Task<int> AskAsync(int lane) => AskAsync(new BrokerId(2), lane, 0);

        protected override Task<IReadOnlyList<int>> SendAsync(Route route, IReadOnlyList<int> items)
        {
            Routes.Add(route);
            return answers ? Task.FromResult(items) : new TaskCompletionSource<IReadOnlyList<int>>().Task;
        }
    }
}
