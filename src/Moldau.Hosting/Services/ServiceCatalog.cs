using Microsoft.Extensions.Logging;
using Moldau.Client;

namespace Moldau.Hosting.Services;

/// <summary>Lists the built-in services that a host contains, with what they share.</summary>
/// <param name="Time">The clock of the services.</param>
/// <param name="Loggers">Their log.</param>
/// <param name="Services">The services besides <see cref="CopyGuard"/>, which every host has, in the order in which they start.</param>
internal sealed record ServiceCatalog(TimeProvider Time, ILoggerFactory Loggers, IReadOnlyList<ServiceDefinition> Services)
{
    /// <summary>Gets all services, in the order in which they start.</summary>
    public IEnumerable<ServiceDefinition> All => Services.Prepend(CopyGuard.Definition);

    /// <summary>Gets the options from which those of the services' clients are derived.</summary>
    public ClientOptions Clients { get; init; } = new() { BootstrapServers = [] };
}
