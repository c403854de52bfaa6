using Microsoft.Extensions.DependencyInjection;
using Moldau.Client.Serialization;
using Moldau.Streams;
using Moldau.Streams.Testing;
using Xunit;

namespace Sales.Tests;

/// <summary>Tests the topology without a broker.</summary>
public sealed class TopologyTests
{
    private static readonly DateTimeOffset Noon = new(2026, 5, 4, 12, 0, 0, TimeSpan.Zero);
    private readonly TopologyDriver driver;

    public TopologyTests()
    {
        var app = new TopologyBuilder("shop", SerdeSet.Default.WithJson(ShopJson.Default));
        Shop.Describe(app);
        IServiceProvider services = new ServiceCollection().AddSingleton<IFraudCheck, FraudCheck>().BuildServiceProvider();
        driver = new TopologyDriver(app.Build(), new() { Partitions = 3, Services = services });
    }

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Only_large_sales_of_known_customers_are_suspicious()
    {
        await MoveAsync("ada", "north");
        await OrderAsync("ada", 30, Noon);
        await OrderAsync("ada", 5000, Noon);
        await OrderAsync("nobody", 7000, Noon);

        var suspicious = Assert.Single(await driver.ReadAsync<string, Score>("suspicious", Cancellation));
        Assert.Equal(("ada", new Sale(5000, "north")), (suspicious.Key, suspicious.Value.Sale));
    }

    [Fact]
    public async Task The_revenue_is_reported_once_after_the_grace_and_survives_a_restart()
    {
        await MoveAsync("ada", "north");
        await OrderAsync("ada", 30, Noon);
        await OrderAsync("ada", -30, Noon);
        await driver.RestartAsync(cancellation: Cancellation);
        await OrderAsync("ada", 1, Noon.AddMinutes(5).AddSeconds(20));
        await OrderAsync("ada", 12, Noon.AddMinutes(4));
        Assert.Empty(await RevenueAsync());

        await OrderAsync("ada", 1, Noon.AddMinutes(6));
        Assert.Equal([("north", Noon, 42m)], await RevenueAsync());

        await OrderAsync("ada", 99, Noon.AddMinutes(4));
        Assert.Empty(await RevenueAsync());
        Assert.Single(driver.Warnings);
    }

    [Fact]
    public async Task Without_further_orders_the_windows_of_all_regions_close()
    {
        await MoveAsync("ada", "north");
        await OrderAsync("ada", 30, Noon);
        await MoveAsync("ada", "south");
        await OrderAsync("ada", 12, Noon);

        await driver.AdvanceAsync(TimeSpan.FromMinutes(6), Cancellation);

        Assert.Equal([("north", Noon, 30m), ("south", Noon, 12m)], await RevenueAsync());
    }

    [Fact]
    public async Task A_consumer_reads_the_key_of_a_result_with_the_serializer_of_the_windows()
    {
        await MoveAsync("ada", "north");
        await OrderAsync("ada", 30, Noon);
        await driver.AdvanceAsync(TimeSpan.FromMinutes(6), Cancellation);

        byte[]? key = Assert.Single(await driver.ReadAsync<byte[], decimal>("revenue", Cancellation)).Key;
        ISerde<Windowed<string>> keys = Windowing.Tumbling(TimeSpan.FromMinutes(5), grace: TimeSpan.Zero).KeySerde(Serdes.String);
        Assert.Equal(new("north", Noon, Noon.AddMinutes(5)), keys.Deserialize(key, new("revenue", RecordPart.Key)));
    }

    private Task MoveAsync(string customer, string region) =>
        driver.WriteAsync("customers", customer, new Customer(region), cancellation: Cancellation);

    private Task OrderAsync(string customer, decimal total, DateTimeOffset placed) =>
        driver.WriteAsync("orders", $"{customer}-{total}", new Order(customer, total, placed), cancellation: Cancellation);

    private async Task<(string Region, DateTimeOffset Start, decimal Sum)[]> RevenueAsync()
    {
        var records = await driver.ReadAsync<Windowed<string>, decimal>("revenue", Cancellation);
        return [.. records.Select(record => (record.Key.Key, record.Key.Start, record.Value)).Order()];
    }
}
