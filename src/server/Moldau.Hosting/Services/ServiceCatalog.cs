using Microsoft.Extensions.Logging;
using Moldau.Client;

namespace Moldau.Hosting.Services;

/// <summary>Lists the built-in services of a host, with what they share.</summary>
/// <param name="Time">The clock of the services.</param>
/// <param name="Loggers">Their log.</param>
/// <param name="Services">The services, from <see cref="BuiltInServices"/>.</param>
internal sealed record ServiceCatalog(TimeProvider Time, ILoggerFactory Loggers, IReadOnlyList<ServiceDefinition> Services)
{
    /// <summary>Gets the options from which those of the services' clients are derived.</summary>
    public ClientOptions Clients { get; init; } = new() { BootstrapServers = [] };
}
