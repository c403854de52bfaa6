using Microsoft.Extensions.DependencyInjection;
using Moldau.Client;
using Moldau.Client.Hosting;
using Moldau.Client.Producing;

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
    public static KafkaBuilder AddKafka(this IHostApplicationBuilder builder, string name) => builder.Services.AddKafka(name);
}
