using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Client;
using Moldau.Client.Hosting;
using Moldau.Client.Producing;
using Moldau.Client.Telemetry;
using OpenTelemetry.Metrics;
using OpenTelemetry.Trace;

// The namespace of the services, so that AddKafka is there without a further using directive.
namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Adds clients of Kafka to services, for example in <c>Startup.ConfigureServices</c> or in a library.</summary>
public static class KafkaServiceCollectionExtensions
{
    /// <inheritdoc cref="KafkaHostingExtensions.AddKafka" path="/summary"/>
    /// <param name="services">The services of the application.</param>
    /// <param name="name"><inheritdoc cref="KafkaHostingExtensions.AddKafka" path="/param[@name='name']"/></param>
    /// <param name="configuration">The root of the configuration; null for the <see cref="IConfiguration"/> among the services.</param>
    /// <exception cref="ArgumentException">The application has a client with this name.</exception>
    public static KafkaBuilder AddKafka(this IServiceCollection services, string name, IConfiguration? configuration = null)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        if (services.Any(service => service.ServiceType == typeof(KafkaSource) && name.Equals(service.ServiceKey)))
            throw new ArgumentException(
                $"the application has a client '{name}' already: add producers and workers to that one",
                nameof(name)
            );
        var registration = new KafkaRegistration(name);
        services.AddSingleton(registration);
        services.AddKeyedSingleton(name, (provider, _) =>
            new KafkaSource(
                registration,
                configuration
                    ?? provider.GetService<IConfiguration>()
                    ?? throw new InvalidOperationException(
                        $"client '{name}' has no configuration: add an IConfiguration to the services, or pass one to AddKafka"
                    ),
                provider.GetService<ILoggerFactory>() ?? NullLoggerFactory.Instance,
                provider
            )
        );
        services.AddKeyedSingleton(name, static (provider, key) => provider.GetRequiredKeyedService<KafkaSource>(key).Client);
        services.AddKeyedSingleton(name, static (provider, key) => provider.GetRequiredKeyedService<KafkaSource>(key).Producer);
        services.AddKeyedSingleton(name, static (provider, key) => provider.GetRequiredKeyedService<KafkaSource>(key).Serdes);
        services.AddKeyedSingleton(name, static (provider, key) => provider.GetRequiredKeyedService<KafkaSource>(key).Properties);
        services.TryAddSingleton(provider => provider.GetRequiredKeyedService<KafkaClient>(name));
        services.TryAddSingleton(provider => provider.GetRequiredKeyedService<Producer>(name));
        services.AddSingleton<IHostedService>(provider => new KafkaClosing(provider.GetRequiredKeyedService<KafkaSource>(name)));
        services
            .AddHealthChecks()
            .Add(
                new HealthCheckRegistration(
                    name,
                    provider => new KafkaHealthCheck(provider.GetRequiredKeyedService<KafkaSource>(name)),
                    failureStatus: null,
                    tags: null
                )
            );
        services.ConfigureOpenTelemetryMeterProvider(static metrics => metrics.AddMeter(ClientTelemetry.Name));
        services.ConfigureOpenTelemetryTracerProvider(static traces => traces.AddSource(ClientTelemetry.Name));
        return new KafkaBuilder(services, registration);
    }
}
