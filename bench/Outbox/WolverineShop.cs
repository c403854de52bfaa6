using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Wolverine;
using Wolverine.EntityFrameworkCore;
using Wolverine.Kafka;
using Wolverine.Postgresql;

namespace OutboxBench;

internal static class WolverineShop
{
    public static async Task<Shop> StartAsync(Place place, bool listens)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddConsole().SetMinimumLevel(LogLevel.Warning);
        builder.UseWolverine(options =>
        {
            options.UseRuntimeCompilation();
            options.Durability.Mode = DurabilityMode.Solo;
            options.PersistMessagesWithPostgresql(place.Database, "wolverine");
            options.Services.AddDbContextWithWolverineIntegration<WolverineDb>(db => db.UseNpgsql(place.Database), "wolverine");
            options.Policies.AutoApplyTransactions();
            options.Policies.DisableConventionalLocalRouting();
            options.UseKafka(place.Brokers);
            options.PublishMessage<Order>().ToKafkaTopic(place.Name).UseDurableOutbox();
            if (listens)
                options.ListenToKafkaTopic(place.Name).BeginAtEarliest().UseDurableInbox().MaximumParallelMessages(Place.Parallel);
        });
        IHost host = builder.Build();
        await host.StartAsync();
        return new Shop(host, static async (services, order) =>
        {
            IDbContextOutbox<WolverineDb> outbox = services.GetRequiredService<IDbContextOutbox<WolverineDb>>();
            outbox.DbContext.Orders.Add(order);
            await outbox.PublishAsync(order, new DeliveryOptions { PartitionKey = order.Id.ToString() });
            await outbox.SaveChangesAndFlushMessagesAsync();
        });
    }
}

public sealed class WolverineDb(DbContextOptions<WolverineDb> options) : ShopDb(options);

public static class OrderHandler
{
    public static void Handle(Order order, WolverineDb db) => db.Bill(order);
}
