using System.Collections.Concurrent;
using System.Linq.Expressions;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.Extensions.DependencyInjection;
using Moldau.Client.Consuming;
using Moldau.Client.Hosting;

namespace Moldau.Client.EntityFrameworkCore.Tests.Checker;

internal enum Registration
{
    Scoped,
    Pooled,
    Factory,
    PooledFactory,
    OwnOptions,
    SecondContext,
}

/// <summary>Defines the protections that a generated application can be built without, which the checker has to notice.</summary>
public enum MissingProtection
{
    None,
    RecordsLast,
    Reports,
    Checkpoints,
    SecondContexts,
}

/// <summary>Represents how an application sets up its context.</summary>
internal sealed record GeneratedApplication(
    Registration Registration,
    bool Retries,
    bool HasFilters,
    int Handlers,
    MissingProtection Missing
)
{
    public static GeneratedApplication From(Random random, MissingProtection missing) =>
        new(
            missing == MissingProtection.RecordsLast ? Registration.OwnOptions : (Registration)random.Next(6),
            random.Next(2) == 0,
            random.Next(2) == 0,
            random.Next(1, 5),
            missing
        );

    public void Register(IServiceCollection services, TestDatabase database)
    {
        services.AddSingleton(this);
        _ = Registration switch
        {
            Registration.Pooled => services.AddDbContextPool<WarehouseDb>(Configure),
            Registration.Factory => services.AddDbContextFactory<WarehouseDb>(Configure),
            Registration.PooledFactory => services.AddPooledDbContextFactory<WarehouseDb>(Configure),
            Registration.OwnOptions => services.AddScoped(_ =>
            {
                var options = new DbContextOptionsBuilder<WarehouseDb>();
                Configure(Missing == MissingProtection.RecordsLast ? options : options.UseOutbox());
                return new WarehouseDb(options.Options, this);
            }),
            _ => services.AddDbContext<WarehouseDb>(Configure),
        };
        // The context that requests work with.
        _ = Registration switch
        {
            Registration.SecondContext => services.AddScoped<DbContext, WarehouseDb>(),
            Registration.Factory or Registration.PooledFactory => services.AddScoped<DbContext>(static scope =>
                scope.GetRequiredService<IDbContextFactory<WarehouseDb>>().CreateDbContext()
            ),
            _ => services,
        };

        void Configure(DbContextOptionsBuilder options) =>
            options
                .UseNpgsql(database.Connection, npgsql =>
                    _ = Retries ? npgsql.EnableRetryOnFailure(5, TimeSpan.FromMilliseconds(10), null) : npgsql
                )
                .ReplaceService<IModelCacheKeyFactory, ModelForEachShape>()
                .ConfigureWarnings(static warnings => warnings.Ignore(CoreEventId.ManyServiceProvidersCreatedWarning))
                .AddInterceptors(GeneratedRequest.Interceptors);
    }

    private sealed class ModelForEachShape : IModelCacheKeyFactory
    {
        public object Create(DbContext context, bool designTime) => (((WarehouseDb)context).HasFilters, designTime);
    }
}

/// <summary>The database of a generated application. EF Core sorts its tables after those of the outbox.</summary>
internal sealed class WarehouseDb(DbContextOptions<WarehouseDb> options, GeneratedApplication application) : DbContext(options)
{
    public bool HasFilters => application.HasFilters;

    protected override void OnModelCreating(ModelBuilder modelBuilder)
    {
        modelBuilder.AddOutboxTables().AddInboxTables().Entity<Stock>();
        modelBuilder.Entity<StockChange>();
        // As a filter by tenant does outside a request.
        foreach (IMutableEntityType type in HasFilters ? modelBuilder.Model.GetEntityTypes() : [])
        {
            type.AddProperty("Tenant", typeof(string));
            type.SetQueryFilter(Expression.Lambda(Expression.Constant(false), Expression.Parameter(type.ClrType)));
        }
    }
}

internal sealed class Stock
{
    public int Id { get; set; }

    public int Request { get; set; }
}

/// <summary>Represents a change of a <see cref="Stock"/>, as a trigger has seen it or as a handler has applied it.</summary>
internal sealed record StockChange(int Item, int Request)
{
    public long Id { get; set; }
}

/// <summary>Applies each change, and fails once for some.</summary>
internal sealed class StockCopying(
    WarehouseDb db,
    GeneratedApplication application,
    IServiceScopeFactory scopes,
    ConcurrentDictionary<int, bool> failed
) : IRecordHandler<string, StockChange>
{
    public async Task HandleAsync(ConsumedRecord<string, StockChange> record, CancellationToken cancellation)
    {
        await using AsyncServiceScope other = scopes.CreateAsyncScope();
        WarehouseDb target =
            application.Missing == MissingProtection.SecondContexts ? other.ServiceProvider.GetRequiredService<WarehouseDb>() : db;
        target.Add(record.Value);
        if (record.Value.Request % 2 == 0)
            await target.SaveChangesAsync(cancellation);
        if (record.Value.Request % 5 == 0 && failed.TryAdd(record.Value.Request, true))
            throw new InvalidDataException("the handler fails");
    }
}
