using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Update;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Moldau.Client.EntityFrameworkCore.Receiving;

namespace Moldau.Client.EntityFrameworkCore.Adding;

/// <summary>Adds the services of the outbox to a context. It has no state, so that all hosts of a process share EF Core's caches.</summary>
internal sealed class OutboxExtension : IDbContextOptionsExtension
{
    public static OutboxExtension Instance { get; } = new();

    public DbContextOptionsExtensionInfo Info => field ??= new Description(this);

    public static bool IsActiveIn(DbContext db) => db.GetInfrastructure().GetService<ICommandBatchPreparer>() is RecordsLastPreparer;

    public void ApplyServices(IServiceCollection services)
    {
        services.Replace(ServiceDescriptor.Scoped<ICommandBatchPreparer, RecordsLastPreparer>());
        services.AddSingleton<IInterceptor, CommitInterceptor>();
        services.AddSingleton<IInterceptor, SessionInterceptor>();
        // First, because the reset of the change tracker forgets the unsaved records.
        services.Insert(0, ServiceDescriptor.Scoped<IResettableService, ReturnToPool>());
    }

    public void Validate(IDbContextOptions options) { }

    private sealed class ReturnToPool(ICurrentDbContext current) : IResettableService
    {
        public void ResetState()
        {
            PendingRecords.Find(current.Context)?.End();
            HandlerWatch.Current?.OnDisposing(current.Context);
        }

        public Task ResetStateAsync(CancellationToken cancellationToken = default)
        {
            ResetState();
            return Task.CompletedTask;
        }
    }

    private sealed class Description(OutboxExtension extension) : DbContextOptionsExtensionInfo(extension)
    {
        public override bool IsDatabaseProvider => false;

        public override string LogFragment => "using the Kafka outbox ";

        public override int GetServiceProviderHashCode() => 0;

        public override bool ShouldUseSameServiceProvider(DbContextOptionsExtensionInfo other) => other is Description;

        public override void PopulateDebugInfo(IDictionary<string, string> debugInfo) => debugInfo["Moldau:Outbox"] = "1";
    }
}

/// <summary>
/// Extends the options of each context that has an outbox or inbox. It is an open generic type, because tests replace the database
/// by removing the registrations of <c>IDbContextOptionsConfiguration</c> for their context, and often expect exactly one.
/// </summary>
internal sealed class OutboxConfiguration<TContext>(IEnumerable<OutboxRegistration> outboxes) : IDbContextOptionsConfiguration<TContext>
    where TContext : DbContext
{
    public void Configure(IServiceProvider serviceProvider, DbContextOptionsBuilder optionsBuilder)
    {
        if (outboxes.Any(static outbox => outbox.Context.IsAssignableFrom(typeof(TContext))))
            optionsBuilder.UseOutbox();
    }
}

/// <summary>Represents a call of <c>AddOutbox</c> or <c>WithInbox</c>.</summary>
internal sealed record OutboxRegistration(Type Context);
