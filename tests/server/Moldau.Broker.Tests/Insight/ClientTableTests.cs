using Microsoft.Extensions.Time.Testing;
using Moldau.Broker.Insight;
using Moldau.Insight;
using Moldau.Protocol;
using Moldau.Protocol.Compression;

namespace Moldau.Broker.Tests.Insight;

public sealed class ClientTableTests
{
    private readonly FakeTimeProvider time = new();
    private readonly ClientTable clients;

    public ClientTableTests() => clients = new ClientTable(time);

    [Fact]
    public void A_flood_of_client_ids_is_bounded_and_displaces_no_connected_client()
    {
        Open("steady");
        for (int i = 0; i < 3 * Limits.DepartedClients; i++)
            clients.Close(Open($"flood-{i}"));
        Assert.Equal(Limits.DepartedClients + 1, Read().Count);
        Assert.Contains(Read(), static client => client is { Identity.ClientId: "steady", Connections: 1 });
    }

    [Fact]
    public void A_client_is_forgotten_an_hour_after_it_has_left_unless_it_returns()
    {
        clients.Close(Open("gone"));
        clients.Close(Open("back"));
        Open("back");
        time.Advance(TimeSpan.FromMinutes(59));
        clients.Sample();
        Assert.Equal(2, Read().Count);
        time.Advance(TimeSpan.FromMinutes(2));
        clients.Sample();
        Assert.Equal(2, Assert.Single(Read()).Requests.Connects);
    }

    [Fact]
    public void Topics_beyond_the_limit_count_for_the_totals()
    {
        ConnectionUsage closed = Open("a"),
            open = Open("a");
        for (int i = 0; i < 2000; i++)
        {
            closed.Produced($"t{i}", 1, 10, CompressionType.None);
            open.Fetched($"u{i}", 5);
        }

        clients.Close(closed);
        ClientActivity client = Assert.Single(Read());
        Assert.Equal((Limits.TopicsPerClient, 20_000.0, 10_000.0), (client.Topics.Count, client.Records.BytesIn, client.Records.BytesOut));
    }

    [Fact]
    public void A_client_that_has_left_keeps_its_latest_and_its_busiest_topics()
    {
        ConnectionUsage usage = Open("a");
        for (int i = 1; i <= 200; i++)
            usage.Fetched($"t{i}", i);
        Assert.Equal(200, Assert.Single(Read()).Topics.Count);
        clients.Close(usage);
        usage = Open("a");
        usage.Fetched("late", 1);
        clients.Close(usage);

        ClientActivity client = Assert.Single(Read());
        Assert.Equal((Limits.TopicsPerDepartedClient, 20_101.0), (client.Topics.Count, client.Records.BytesOut));
        Assert.Subset(client.Topics.Select(static each => each.Topic).ToHashSet(), new HashSet<string> { "late", "t200" });
    }

    [Fact]
    public void Counting_allocates_nothing_and_does_not_wait_for_the_lock_of_the_client()
    {
        ConnectionUsage usage = Open("a");
        void Count()
        {
            usage.Requested(ApiKey.Produce);
            usage.Uses("tx");
            usage.Produced("t", 1, 10, CompressionType.Lz4);
            usage.Requested(ApiKey.Fetch);
            usage.Fetched("u", 10);
        }

        Count();
        long allocated = long.MaxValue;
        var counter = new Thread(() =>
        {
            // A garbage collection adds the rest of the allocation context to the count of a thread: the smallest counts.
            for (int i = 0; i < 100; i++)
            {
                long before = GC.GetAllocatedBytesForCurrentThread();
                Count();
                allocated = Math.Min(allocated, GC.GetAllocatedBytesForCurrentThread() - before);
            }
        });
        lock (usage.Account.Gate)
        {
            counter.Start();
            Assert.True(counter.Join(TimeSpan.FromMinutes(1)));
        }

        Assert.Equal((0L, 202.0), (allocated, Assert.Single(Read()).Requests.Requests));
    }

    private ConnectionUsage Open(string id) => clients.Open(new ClientIdentity("u", id, "10.0.0.1", "unknown", "unknown"), isNode: false);

    private IReadOnlyList<ClientActivity> Read() => clients.Read(1, new RateWindow(0, clients.NowMs));
}
