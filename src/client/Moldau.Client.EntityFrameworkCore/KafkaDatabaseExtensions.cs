using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;
using Moldau.Client.Admin;
using Moldau.Client.EntityFrameworkCore;
using Moldau.Client.EntityFrameworkCore.Adding;
using Moldau.Client.EntityFrameworkCore.Receiving;
using Moldau.Client.EntityFrameworkCore.Sending;
using Moldau.Client.Hosting;
using Moldau.Client.Hosting.Workers;

// The namespace of AddKafka, so that these need no further using directive.
namespace Microsoft.Extensions.Hosting;

/// <summary>Adds an outbox and inboxes to a client.</summary>
public static class KafkaDatabaseExtensions
{
    /// <summary>
    /// Adds the outbox of a database: <see cref="Outbox{TContext}"/> as a scoped service, <see cref="OutboxAdmin{TContext}"/>, the relay,
    /// and a health check. An application with one outbox can also ask for <see cref="Outbox"/>, <see cref="IOutbox"/> and
    /// <see cref="OutboxAdmin"/>.
    /// </summary>
    /// <typeparam name="TContext">The context, whose model has <see cref="KafkaModelExtensions.AddOutboxTables"/>.</typeparam>
    /// <exception cref="InvalidOperationException">The context has an outbox already.</exception>
    public static KafkaBuilder AddOutbox<TContext>(this KafkaBuilder kafka, OutboxOptions? options = null)
        where TContext : DbContext
    {
        IServiceCollection services = kafka.Services;
        Type key = typeof(TContext);
        if (Has<Outbox<TContext>>(services))
            throw new InvalidOperationException($"{key.Name} has an outbox already: a database has one, for one client");
        services.AddKeyedSingleton(key, (provider, _) =>
            new OutboxParts(PartsOf(provider, kafka.Name, key), options ?? new()) { Root = provider }
        );
        Follow(services, key);
        services.AddScoped(provider => OutboxIn<TContext>(provider, Parts(provider)));
        services.TryAddScoped<IOutbox<TContext>>(static provider => provider.GetRequiredService<Outbox<TContext>>());
        services.TryAddScoped<IOutbox>(static provider => provider.GetRequiredService<Outbox>());
        AddAlias<Outbox, Outbox<TContext>>(services, ServiceLifetime.Scoped);
        services.AddSingleton(provider => new OutboxAdmin<TContext>(Parts(provider)));
        AddAlias<OutboxAdmin, OutboxAdmin<TContext>>(services, ServiceLifetime.Singleton);
        services.AddKeyedSingleton(key, (provider, _) => new OutboxMonitor(Parts(provider)));
        services.AddSingleton<IHostedService>(provider =>
        {
            WarnOfSecondContexts(services, Parts(provider));
            return new OutboxService(Parts(provider), Monitor(provider));
        });
        services.AddHealthChecks().Add(new HealthCheckRegistration($"{kafka.Name}-outbox-{key.Name}", Monitor, null, null));
        return kafka;

        OutboxParts Parts(IServiceProvider provider) => provider.GetRequiredKeyedService<OutboxParts>(key);

        OutboxMonitor Monitor(IServiceProvider provider) => provider.GetRequiredKeyedService<OutboxMonitor>(key);
    }

    /// <summary>
    /// Handles each record in a database transaction that also records its identity, so that it changes the database exactly once. The
    /// handler uses the <typeparamref name="TContext"/> of its scope, and need not call <c>SaveChanges</c>. The worker reads with
    /// <c>read_committed</c>, and pauses while the database fails.
    /// </summary>
    /// <typeparam name="TContext">The context, whose model has <see cref="KafkaModelExtensions.AddInboxTables"/>.</typeparam>
    /// <exception cref="InvalidOperationException">The worker has an inbox already, or is in a share group.</exception>
    public static WorkerBuilder WithInbox<TContext>(this WorkerBuilder worker, InboxOptions? options = null)
        where TContext : DbContext =>
        worker
            .Guard((kafka, settings) => AddInbox<TContext>(kafka, settings, options))
            .PauseOn<SuspectedOutageException>()
            .Consumer(static consumer => consumer with { IsolationLevel = consumer.StatedIsolation ?? IsolationLevel.ReadCommitted });

    private static Func<IServiceProvider, IHandlerGuard> AddInbox<TContext>(
        KafkaBuilder kafka,
        WorkerSettings worker,
        InboxOptions? options
    )
        where TContext : DbContext
    {
        Follow(kafka.Services, typeof(TContext));
        object key = new();
        kafka.Services.AddKeyedSingleton(key, (provider, _) => new Inbox(Parts(provider), worker, options ?? new()));
        kafka.Services.AddSingleton<IHostedService>(provider => new InboxPruner(provider.GetRequiredKeyedService<Inbox>(key)));
        if (!Has<InboxAdmin<TContext>>(kafka.Services))
        {
            kafka.Services.AddSingleton(provider => new InboxAdmin<TContext>(Parts(provider)));
            AddAlias<InboxAdmin, InboxAdmin<TContext>>(kafka.Services, ServiceLifetime.Singleton);
        }

        return provider => provider.GetRequiredKeyedService<Inbox>(key);

        SharedParts Parts(IServiceProvider provider) => PartsOf(provider, kafka.Name, typeof(TContext));
    }

    private static void Follow(IServiceCollection services, Type context)
    {
        ContextEvents.Observe();
        services.AddSingleton(new OutboxRegistration(context));
        services.TryAddEnumerable(ServiceDescriptor.Singleton(typeof(IDbContextOptionsConfiguration<>), typeof(OutboxConfiguration<>)));
    }

    private static Outbox<TContext> OutboxIn<TContext>(IServiceProvider scope, OutboxParts parts)
        where TContext : DbContext
    {
        if (scope == parts.Root)
            parts.WarnOnce(
                "an Outbox was resolved outside a scope, as by a singleton or by an interceptor of a pool or factory. Its records go to a context that no scope saves. Call GetOutbox() of the context that you save"
            );
        return new Outbox<TContext>(() => parts.Database.SharedIn(scope), parts);
    }

    // Not refused, because a second context is correct for queries.
    private static void WarnOfSecondContexts(IServiceCollection services, SharedParts parts)
    {
        Type context = parts.Database.ContextType;
        // With AddDbContext<IShop, ShopDb>(), the context's own registration can be the one that forwards.
        foreach (
            Type service in services
                .Where(each => !each.IsKeyedService && each.ImplementationType == context)
                .Select(static each => each.ServiceType)
        )
        {
            if (service != context && !parts.Database.IsAlias(service))
                parts.WarnOnce(
                    $"{service.Name} is a second {context.Name} in each scope, whose SaveChanges does not save the records of the injected Outbox. Register it with AddScoped<{service.Name}>(services => services.GetRequiredService<{context.Name}>())"
                );
        }
    }

    private static bool Has<T>(IServiceCollection services) => services.Any(static service => service.ServiceType == typeof(T));

    // With several contexts, an alias for one of them would add records to a context that its user never saves.
    private static void AddAlias<TAlias, TService>(IServiceCollection services, ServiceLifetime lifetime)
        where TService : class, TAlias
    {
        string name = typeof(TAlias).Name;
        Func<IServiceProvider, object> get = Has<TAlias>(services)
            ? _ => throw new InvalidOperationException($"several contexts have an {name}: ask for {name}<TContext>")
            : static provider => provider.GetRequiredService<TService>();
        services.Replace(new ServiceDescriptor(typeof(TAlias), get, lifetime));
    }

    private static SharedParts PartsOf(IServiceProvider provider, string client, Type context) =>
        new(
            provider.GetRequiredKeyedService<KafkaSource>(client),
            new Database(provider.GetRequiredService<IServiceScopeFactory>(), context),
            provider.GetRequiredService<ILoggerFactory>().CreateLogger(typeof(Outbox).Namespace!)
        );
}
