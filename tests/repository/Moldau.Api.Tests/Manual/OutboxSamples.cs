using System.Net.Http.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Moldau.Client.EntityFrameworkCore;
using Moldau.Client.Producing;
using Moldau.Testing;

namespace Moldau.Api.Tests.Manual;

/// <summary>Compiles the samples of docs/dotnet/outbox.md.</summary>
internal static class OutboxSamples
{
    public static string[] TablesToKeep(ShopDb db)
    {
        string[] kept =
        [
            .. db
                .Model.GetEntityTypes()
                .Where(type => type.ClrType.Assembly == typeof(Outbox).Assembly)
                .Select(type => type.GetTableName()!),
        ];
        return kept;
    }

    public static async Task DeleteAsync(ShopDb db, Outbox outbox, Guid id)
    {
        await using var transaction = await db.Database.BeginTransactionAsync();
        await db.Orders.Where(order => order.Id == id).ExecuteDeleteAsync();
        outbox.AddTombstone("orders", id);
        await transaction.CommitAsync();
    }

    public static void UseOneContext(HostApplicationBuilder builder)
    {
        builder.Services.AddScoped<IShop>(services => services.GetRequiredService<ShopDb>());
    }

    public static async Task RetryAsync(ShopDb db, Outbox outbox, Order order)
    {
        Guid messageId = Guid.CreateVersion7();
        await db
            .Database.CreateExecutionStrategy()
            .ExecuteAsync(async () =>
            {
                db.ChangeTracker.Clear();
                await using var transaction = await db.Database.BeginTransactionAsync();
                db.Add(order);
                outbox.Add(new ProducerRecord<Guid, Order>(order.Id, order) { Topic = "orders" }, messageId: messageId);
                await db.SaveChangesAsync();
                await transaction.CommitAsync();
            });
    }

    public static void MapEvents(HostApplicationBuilder builder)
    {
        builder
            .AddKafka("kafka")
            .AddOutbox<ShopDb>(
                new OutboxOptions()
                    .MapEvent("orders", (OrderPlaced placed) => placed.OrderId)
                    .MapEvent("payments", (PaymentReceived payment) => payment.OrderId)
            );
    }

    // IHost stands in for WebApplicationFactory, which has the same Services property but needs another package.
    public static async Task WaitForRelayAsync(HttpClient http, IHost factory, TestKafka kafka, Order order)
    {
        await http.PostAsJsonAsync("/orders", order);
        await factory.Services.GetRequiredService<OutboxAdmin>().WaitUntilDrainedAsync(TimeSpan.FromSeconds(30));
        Assert.Single(await kafka.ReadAllAsync("orders"));
    }

    public static void MapEndpoints(WebApplication app)
    {
        app.MapOutbox<ShopDb>("/admin/outbox", policy: "operators");
        app.MapInbox<ShopDb>("/admin/inbox", policy: "operators");
    }

    internal interface IShop;

    internal sealed record Order(Guid Id, string Item);

    internal sealed record OrderPlaced(Guid OrderId);

    internal sealed record PaymentReceived(Guid OrderId);

    internal sealed class ShopDb : DbContext, IShop
    {
        public DbSet<Order> Orders => Set<Order>();
    }
}

internal interface IHasEvents
{
    IEnumerable<object> TakeEvents();
}

internal sealed class PublishEvents : SaveChangesInterceptor
{
    public override InterceptionResult<int> SavingChanges(DbContextEventData eventData, InterceptionResult<int> result)
    {
        DbContext db = eventData.Context!;
        foreach (object domainEvent in db.ChangeTracker.Entries<IHasEvents>().SelectMany(entry => entry.Entity.TakeEvents()).ToList())
            db.GetOutbox().AddEvent(domainEvent);
        return result;
    }

    public override ValueTask<InterceptionResult<int>> SavingChangesAsync(
        DbContextEventData eventData,
        InterceptionResult<int> result,
        CancellationToken cancellationToken = default
    ) => new(SavingChanges(eventData, result));
}
