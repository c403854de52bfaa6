using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.Extensions.DependencyInjection;
using Moldau.Client.EntityFrameworkCore.Sending;

namespace Moldau.Client.EntityFrameworkCore.Adding;

/// <summary>Finds the outbox of a context: in the services that have built its options, or else by its database. Thread-safe.</summary>
internal static class OutboxLookup
{
    private static readonly ConditionalWeakTable<OutboxParts, Type> Running = [];

    public static void Add(OutboxParts parts) => Running.AddOrUpdate(parts, parts.Database.ContextType);

    public static void Remove(OutboxParts parts) => Running.Remove(parts);

    /// <exception cref="InvalidOperationException">The context has no outbox.</exception>
    public static OutboxParts PartsOf(DbContext db)
    {
        IServiceProvider? services = db.GetService<IDbContextOptions>().FindExtension<CoreOptionsExtension>()?.ApplicationServiceProvider;
        for (Type? type = db.GetType(); services is IKeyedServiceProvider && type is not null; type = type.BaseType)
        {
            if (services.GetKeyedService<OutboxParts>(type) is { } parts)
                return parts;
        }

        return Running.FirstOrDefault(each => each.Value.IsInstanceOfType(db) && each.Key.Served.IsHome(db)).Key
            ?? throw new InvalidOperationException(
                $"this {db.GetType().Name} has no outbox: call AddOutbox, and create the context with the options from the services"
            );
    }
}
