using Microsoft.Extensions.DependencyInjection;
using Moldau.Client.Hosting.Workers;

namespace Moldau.Client.Tests.Hosting;

public sealed class HandlerServicesTests
{
    [Theory]
    [InlineData(ServiceLifetime.Singleton, true)]
    [InlineData(ServiceLifetime.Scoped, false)]
    [InlineData(ServiceLifetime.Transient, false)]
    public void Only_a_singleton_is_called_without_a_scope(ServiceLifetime lifetime, bool isWithoutScope)
    {
        IServiceCollection registered = new ServiceCollection();
        registered.Add(new ServiceDescriptor(typeof(Handler), typeof(Handler), lifetime));
        using ServiceProvider services = registered.BuildServiceProvider();
        Assert.Equal(isWithoutScope, HandlerServices.For([typeof(Handler)], registered, services).Singletons is not null);
    }

    [Fact]
    public void The_last_registration_of_a_handler_counts()
    {
        ServiceCollection registered = [];
        registered.AddSingleton<Handler>().AddScoped<Handler>();
        using ServiceProvider services = registered.BuildServiceProvider();
        Assert.Null(HandlerServices.For([typeof(Handler)], registered, services).Singletons);
    }

    private sealed class Handler;
}
