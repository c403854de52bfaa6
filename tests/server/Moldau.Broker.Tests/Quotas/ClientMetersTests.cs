using Moldau.Broker.Quotas;

namespace Moldau.Broker.Tests.Quotas;

public sealed class ClientMetersTests
{
    [Fact]
    public void Idle_clients_are_forgotten()
    {
        var meters = new ClientMeters<int, Meter>(static () => new Meter());
        for (int i = 0; i < 100; i++)
            meters.Of(i).IsBusy = i == 7;
        Assert.Equal(100, meters.Count);
        meters.Sweep(1);
        Assert.True(meters.Of(7).IsBusy);
        Assert.Equal(1, meters.Count);
    }

    [Fact]
    public void No_client_shares_its_meter_however_many_there_are()
    {
        var meters = new ClientMeters<int, Meter>(static () => new Meter { IsBusy = true });
        Meter active = meters.Of(-1);
        for (int i = 0; i < 3 * Limits.MeasuredClients; i++)
        {
            meters.Of(i);
            if (i % 1000 == 0)
                Assert.Same(active, meters.Of(-1));
            Assert.True(meters.Count <= Limits.MeasuredClients);
        }

        Assert.NotSame(meters.Of(-2), meters.Of(-3));
        Assert.Same(meters.Of(-2), meters.Of(-2));
    }

    private sealed class Meter : IMeter
    {
        public bool IsBusy { get; set; }

        public bool IsIdle(long nowMs) => !IsBusy;
    }
}
