using Microsoft.Extensions.DependencyInjection;
using Moldau.Client.Failures;

namespace Moldau.Client.Hosting.Workers;

/// <summary>Represents where a worker gets its handler from.</summary>
/// <param name="Scopes">Creates a scope for each call of the handler.</param>
/// <param name="Singletons">
/// The services of the application if the handler is a singleton, which has no use for a scope; otherwise null.
/// </param>
internal sealed record HandlerServices(IServiceScopeFactory Scopes, IServiceProvider? Singletons = null)
{
    private const string OwnContainer = "Microsoft.Extensions.DependencyInjection";

    /// <summary>Gets the types of the handlers; none if they are not among the services.</summary>
    public Type[] Handlers { get; private init; } = [];

    /// <summary>Returns a handler.</summary>
    /// <exception cref="HandlerCreationException">It cannot be created.</exception>
    public static object Create(Type handler, IServiceProvider services)
    {
        try
        {
            return services.GetRequiredService(handler);
        }
        catch (Exception e)
        {
            throw new HandlerCreationException(handler, e);
        }
    }

    /// <summary>Returns the services for the handlers of a worker.</summary>
    /// <param name="handlers">Their types.</param>
    /// <param name="registered">What the application has registered.</param>
    /// <param name="services">The services that were built from that.</param>
    public static HandlerServices For(Type[] handlers, IServiceCollection registered, IServiceProvider services)
    {
        // Another container may have further registrations of its own.
        bool isSingleton =
            services.GetType().Assembly.GetName().Name == OwnContainer
            && Array.TrueForAll(handlers, handler =>
                registered.LastOrDefault(each => each.ServiceType == handler && !each.IsKeyedService)
                    is { Lifetime: ServiceLifetime.Singleton }
            );
        return new HandlerServices(services.GetRequiredService<IServiceScopeFactory>(), isSingleton ? services : null)
        {
            Handlers = handlers,
        };
    }

    /// <summary>
    /// Creates the handler once. Unlike a look at its constructor, that covers factories, keyed services and the dependencies of dependencies.
    /// </summary>
    /// <exception cref="HandlerCreationException">It cannot be created.</exception>
    public async Task CheckAsync()
    {
        if (Handlers.Length == 0)
            return;
        await using AsyncServiceScope scope = Scopes.CreateAsyncScope();
        foreach (Type handler in Handlers)
            Create(handler, scope.ServiceProvider);
    }
}

/// <summary>The exception for a handler that the services of the application cannot create, which no record is the reason for.</summary>
internal sealed class HandlerCreationException(Type handler, Exception inner)
    : Exception($"the handler {handler} cannot be created: {inner.Message}", inner),
        IOutage;
