using Microsoft.Extensions.Logging;

namespace Moldau.Hosting;

/// <summary>Names the node in each line of the log.</summary>
internal sealed class NodeLog(ILoggerFactory log, int node) : ILoggerFactory
{
    public ILogger CreateLogger(string categoryName) => log.CreateLogger($"node {node} {categoryName}");

    public void AddProvider(ILoggerProvider provider) => log.AddProvider(provider);

    public void Dispose() { }
}
