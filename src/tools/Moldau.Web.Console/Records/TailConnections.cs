using Moldau.Client;

namespace Moldau.Web.Records;

/// <summary>
/// Keeps the fetch connections of one visitor's live tails from one poll to the next, which saves a TLS handshake and a login with each
/// broker. They belong to the visitor's client, which closes them when they are idle, and at the end of the session. Thread-safe.
/// </summary>
internal sealed class TailConnections
{
    /// <summary>
    /// Maximum number of unused sets that are kept. A set has a connection to each broker, and serves one poll at a time.
    /// </summary>
    private const int IdleSetsMax = 2;

    private readonly Lock gate = new();
    private readonly Stack<int> idle = new();

    /// <summary>Returns the owner of a set of connections, for the exclusive use of one scan.</summary>
    public int Rent(KafkaClient client)
    {
        lock (gate)
            return idle.TryPop(out int owner) ? owner : client.Cluster.NextOwner();
    }

    /// <summary>Keeps or closes a set.</summary>
    /// <param name="client">The client.</param>
    /// <param name="owner">The result of <see cref="Rent"/>.</param>
    /// <param name="isResponsive">Whether all brokers have answered. Otherwise the next fetch could wait behind one that hangs.</param>
    public Task ReturnAsync(KafkaClient client, int owner, bool isResponsive) =>
        isResponsive && TryKeep(owner) ? Task.CompletedTask : client.Cluster.Links.CloseAsync(owner);

    private bool TryKeep(int owner)
    {
        lock (gate)
        {
            if (idle.Count == IdleSetsMax)
                return false;
            idle.Push(owner);
            return true;
        }
    }
}
