using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Operations;

namespace Moldau.Web.Visitors;

/// <summary>Represents the access of a server's readers to the cluster. The client connects when the first request needs it.</summary>
/// <param name="options">The options of the client, with its login if the cluster needs one.</param>
/// <param name="time">The clock.</param>
/// <param name="stopped">Cancelled when the server stops.</param>
internal sealed class ServerAccess(ClientOptions options, TimeProvider time, CancellationToken stopped) : IClusterAccess, IAsyncDisposable
{
    private readonly Lazy<KafkaClient> client = new(() => KafkaClient.Create(options, time));

    /// <inheritdoc/>
    public KafkaClient Client => client.Value;

    /// <inheritdoc/>
    public AdminClient Admin => Client.Admin;

    /// <inheritdoc/>
    public TimeSpan Timeout => options.OperationTimeout;

    /// <inheritdoc/>
    public CancellationToken Cancellation => stopped;

    /// <inheritdoc/>
    public TimeProvider Time => time;

    /// <inheritdoc/>
    /// <remarks>It begins with all known brokers, since those of the bootstrap addresses may be down.</remarks>
    public KafkaClient CreateClient()
    {
        IEnumerable<string> known = Client.Snapshot.Brokers.Select(static broker =>
            broker.Host.Contains(':', StringComparison.Ordinal) ? $"[{broker.Host}]:{broker.Port}" : $"{broker.Host}:{broker.Port}"
        );
        return KafkaClient.Create(options with { BootstrapServers = [.. options.BootstrapServers.Union(known)] }, time);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (client.IsValueCreated)
            await client.Value.DisposeAsync();
    }
}
