using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Moldau.Streams;

namespace Sales;

/// <summary>Defines the application, for the program and for its tests.</summary>
public static class Shop
{
    /// <summary>Adds the application and its services to a host.</summary>
    public static void AddShop(this IHostApplicationBuilder builder)
    {
        builder.Services.AddSingleton<IFraudCheck, FraudCheck>();
        builder.AddKafka("kafka").UseJson(ShopJson.Default).AddStreams("shop", Describe);
    }

    /// <summary>Describes the topology.</summary>
    public static void Describe(TopologyBuilder app)
    {
        var customers = app.Table<string, Customer>("customers");
        var sales = app.Stream<string, Order>("orders", time: order => order.Placed)
            .Where(order => order.Total > 0)
            .KeyBy(order => order.CustomerId, name: "by-customer")
            .Join(customers, (order, customer) => new Sale(order.Total, customer.Region));

        sales
            .SelectAsync((Sale sale, IFraudCheck fraud, CancellationToken stop) => fraud.ScoreAsync(sale, stop), parallel: 32)
            .Where(score => score.Risk > 0.9)
            .To("suspicious");

        sales
            .GroupBy(sale => sale.Region, name: "by-region")
            .Window(Windowing.Tumbling(TimeSpan.FromMinutes(5), grace: TimeSpan.FromSeconds(30)))
            .Aggregate("revenue", 0m, (sum, sale) => sum + sale.Total)
            .WhenClosed(idle: TimeSpan.FromMinutes(1))
            .To("revenue");
    }
}
