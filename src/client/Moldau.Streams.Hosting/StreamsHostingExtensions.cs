using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;
using Moldau.Client;
using Moldau.Client.Hosting;
using Moldau.Client.Serialization;
using Moldau.Streams;
using Moldau.Streams.Hosting;
using OpenTelemetry.Metrics;
using OpenTelemetry.Trace;

// The namespace of the host, so that AddStreams is there without a further using directive.
namespace Microsoft.Extensions.Hosting;

/// <summary>Adds stream processing to an application with a host.</summary>
public static class StreamsHostingExtensions
{
    /// <summary>
    /// Adds a hosted service that runs a topology with the connection, the serializers and the properties of a client. It has a health check
    /// named <c>streams:ID</c>, and its metrics and traces are part of the application's OpenTelemetry. Its <see cref="StreamsInstance"/> is a
    /// service, for queries: by its id, and the first one also without it.
    /// </summary>
    /// <param name="kafka">The client.</param>
    /// <param name="applicationId">The name of the consumer group, and the prefix of internal topics. All instances have the same one.</param>
    /// <param name="build">Builds the topology, when the host starts.</param>
    /// <param name="configure">Changes the options after the sections <c>Streams</c> and <c>Streams:ID</c> of the configuration were applied.</param>
    /// <exception cref="ArgumentException">The application has a topology with this id.</exception>
    public static KafkaBuilder AddStreams(
        this KafkaBuilder kafka,
        string applicationId,
        Action<TopologyBuilder> build,
        Func<StreamsOptions, StreamsOptions>? configure = null
    )
    {
        ArgumentNullException.ThrowIfNull(build);
        return kafka.AddStreams(applicationId, (app, _) => build(app), configure);
    }

    /// <summary>Adds a hosted service that runs a topology which is built with the services of the application, such as its options.</summary>
    /// <inheritdoc cref="AddStreams(KafkaBuilder, string, Action{TopologyBuilder}, Func{StreamsOptions, StreamsOptions})"/>
    public static KafkaBuilder AddStreams(
        this KafkaBuilder kafka,
        string applicationId,
        Action<TopologyBuilder, IServiceProvider> build,
        Func<StreamsOptions, StreamsOptions>? configure = null
    )
    {
        ArgumentException.ThrowIfNullOrEmpty(applicationId);
        ArgumentNullException.ThrowIfNull(build);
        IServiceCollection services = kafka.Services;
        if (services.Any(service => service.ServiceType == typeof(StreamsInstance) && applicationId.Equals(service.ServiceKey)))
            throw new ArgumentException(
                $"the application has a topology '{applicationId}' already: add the operators to that one",
                nameof(applicationId)
            );
        services.AddKeyedSingleton(applicationId, (provider, _) =>
        {
            var builder = new TopologyBuilder(applicationId, provider.GetRequiredKeyedService<SerdeSet>(kafka.Name));
            build(builder, provider);
            StreamsOptions options = OptionsOf(provider, kafka.Name, applicationId);
            KafkaClient client = provider.GetRequiredKeyedService<KafkaClient>(kafka.Name);
            return new StreamsInstance(client, builder.Build(), configure?.Invoke(options) ?? options, provider);
        });
        services.TryAddSingleton(InstanceOf);
        services.AddSingleton<IHostedService>(provider => new StreamsService(InstanceOf(provider)));
        services
            .AddHealthChecks()
            .Add(
                new HealthCheckRegistration(
                    $"streams:{applicationId}",
                    provider => new StreamsHealthCheck(InstanceOf(provider)),
                    null,
                    null
                )
            );
        services.ConfigureOpenTelemetryMeterProvider(static metrics => metrics.AddMeter(StreamsTelemetry.Name));
        services.ConfigureOpenTelemetryTracerProvider(static traces => traces.AddSource(StreamsTelemetry.Name));
        return kafka;

        StreamsInstance InstanceOf(IServiceProvider provider) => provider.GetRequiredKeyedService<StreamsInstance>(applicationId);
    }

    private static StreamsOptions OptionsOf(IServiceProvider services, string client, string applicationId)
    {
        var defaults = new StreamsOptions { LoggerFactory = services.GetRequiredService<ILoggerFactory>() };
#pragma warning disable RS0030 // Frameworks register the system's clock by themselves, which must not replace that of a simulated client.
        if (services.GetService<TimeProvider>() is { } clock && clock != TimeProvider.System)
            defaults = defaults with { Clock = clock };
#pragma warning restore RS0030
        StreamsOptions options = StreamsConfiguration.Apply(services.GetRequiredKeyedService<KafkaProperties>(client), defaults);
        return StreamsConfiguration.Apply(services.GetRequiredService<IConfiguration>(), applicationId, options);
    }
}
