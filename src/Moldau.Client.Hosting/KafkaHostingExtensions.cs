using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;
using Moldau.Client;
using Moldau.Client.Hosting;
using Moldau.Client.Producing;
using Moldau.Client.Telemetry;
using OpenTelemetry.Metrics;
using OpenTelemetry.Trace;

// The namespace of the host, so that AddKafka is there without a further using directive.
namespace Microsoft.Extensions.Hosting;

/// <summary>Adds clients of Kafka to an application with a host.</summary>
public static class KafkaHostingExtensions
{
    /// <summary>
    /// Adds a client, which connects to the brokers in the connection string of its name. It writes to the log of the application, has a
    /// health check, and its metrics and traces are part of the application's OpenTelemetry. The first client is also there without its
    /// name: <see cref="KafkaClient"/> and <see cref="Producer"/>.
    /// </summary>
    /// <param name="builder">The application.</param>
    /// <param name="name">
    /// The name of the connection string, such as <c>"ConnectionStrings": { "kafka": "127.0.0.1:9092" }</c>. The sections <c>Kafka</c> and
    /// <c>Kafka:NAME</c> can have further properties with Kafka's names.
    /// </param>
    /// <exception cref="ArgumentException">The application has a client with this name.</exception>
    public static KafkaBuilder AddKafka(this IHostApplicationBuilder builder, string name)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        IServiceCollection services = builder.Services;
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
                provider.GetRequiredService<IConfiguration>(),
                provider.GetRequiredService<ILoggerFactory>(),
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
