using Moldau.Broker.Insight;
using Moldau.Broker.Tiering.Cache;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Broker.Requests.Connections;

/// <summary>
/// Takes the memory of one connection from the budget: for a request that outgrows the receive buffer, for a response that is expected
/// to be large, and for others that the socket does not take at once. The connections of nodes are counted, but wait only
/// with the largest requests.
/// </summary>
internal sealed class ConnectionLeases(ClientConnection connection, ServerParts parts)
{
    // A response is held as objects too, which take about seven times its encoded size.
    private const int ResponseWeight = 8;

    /// <summary>Responses up to this size, without the records in files, never wait and are never refused.</summary>
    public const int SmallResponseBytes = 64 * 1024;

    // The smallest buffers of a send that waits. TLS has those of SslStream in addition.
    private const int PlainSendBytes = 8 * 1024,
        EncryptedSendBytes = 32 * 1024;

    private volatile Transfer? request,
        response,
        reserved;
    private volatile bool isWaiting;

    /// <summary>Gets the last request that has taken memory.</summary>
    public Transfer? Request => request;

    /// <summary>Gets the last send that has taken memory.</summary>
    public Transfer? Response => response;

    /// <summary>Gets the memory of a response that is being built, or waits for earlier ones; null once it is being sent.</summary>
    public Transfer? Reserved => reserved == response ? null : reserved;

    /// <summary>Gets the memory that the connection holds.</summary>
    public long Bytes => (request?.Bytes ?? 0) + (response?.Bytes ?? 0) + (Reserved?.Bytes ?? 0);

    /// <summary>Gets whether a request waits for memory.</summary>
    public bool IsWaiting => isWaiting;

    private bool IsNode => connection.Listener.Kind == ListenerKind.Controller || connection.Usage?.Account.IsNode == true;

    private ClientMemory Client => connection.Usage?.Account.Memory ?? parts.Strangers;

    /// <summary>Takes the memory for a whole request, so that its owner never waits for more.</summary>
    /// <param name="key">The API of the request.</param>
    /// <param name="size">The size of its frame.</param>
    /// <exception cref="OperationCanceledException">The connection was closed, also because the request is too large.</exception>
    public async ValueTask<Transfer> TakeForRequestAsync(ApiKey key, int size)
    {
        MemoryBudget budget = parts.Budget;
        int bytes = BufferPool.CapacityFor(size);
        // Without an authorizer, any client can call itself a node.
        bool isSmall = key != ApiKey.Produce && size <= budget.RequestBytesMax;
        if (IsNode && (isSmall || budget.Replication.Used + bytes <= budget.Replication.Limit))
            return request = new Transfer(budget.Replication, budget.Replication.Take(bytes), size);
        (MemoryShare share, MemoryHolder holder, long sizeMax) =
            key == ApiKey.Produce
                ? (budget.Produce, Client.Produce, budget.ProduceBytesMax)
                : (budget.Requests, Client.Requests, IsNode ? budget.ProduceBytesMax : budget.RequestBytesMax);
        if (size > sizeMax)
        {
            parts.Evictions.Close(connection, $"its {key} request has {size} bytes, and the memory of this node allows {sizeMax}");
            throw new OperationCanceledException();
        }

        isWaiting = true;
        MemoryLease lease = await share.TakeAsync(bytes, holder, connection.Closed);
        isWaiting = false;
        return request = new Transfer(share, lease, size);
    }

    /// <summary>Takes the memory of a response before it is built. Returns null for a node, which does not wait.</summary>
    /// <exception cref="OperationCanceledException">The connection was closed.</exception>
    public async ValueTask<Transfer?> ReserveResponseAsync(long bytes)
    {
        if (IsNode)
            return null;
        MemoryShare share = parts.Budget.Responses;
        MemoryLease lease = await share.TakeAsync(Math.Min(bytes, share.Limit), Client.Responses, connection.Closed);
        return reserved = new Transfer(share, lease, lease.Bytes / ResponseWeight);
    }

    /// <summary>Returns the memory of a response that will never be sent, because the connection has ended.</summary>
    public void DropReserved() => reserved?.Dispose();

    /// <summary>
    /// Takes the memory of responses whose send has to wait. They exist already, so that waiting would free nothing: if large ones find no
    /// room, the connection is closed, and the client asks again. Returns null if nothing is taken.
    /// </summary>
    /// <param name="writer">The responses.</param>
    /// <param name="own">The memory that was reserved for one of them; null if none was.</param>
    public Transfer? TakeForResponses(WireWriter writer, Transfer? own = null)
    {
        // Small sends also wait for the system call that they share with others.
        if (writer.Length <= TransportLimits.BatchedSendBytes && own is null)
            return null;
        (long encoded, bool holdsColdCache) = Measure(writer.Segments);
        if (IsNode && !holdsColdCache)
            return null;
        long bytes = Math.Max(ResponseWeight * encoded, connection.Listener.Tls is null ? PlainSendBytes : EncryptedSendBytes);
        MemoryShare share = parts.Budget.Responses;
        // A lease of the whole share stands for any size: there is only one at a time.
        if (own?.Bytes >= Math.Min(bytes, share.Limit) && !holdsColdCache)
        {
            own.BeginSend(writer.Length);
            return response = own;
        }

        // The estimate was too small, and must not stand in the way of the lease that replaces it. If others wait, its memory is returned
        // afterwards, so that no other response is built with it.
        using Transfer? outgrown = own;
        if (share.Waiting == 0)
            own?.Dispose();
        MemoryLease lease;
        if (encoded <= SmallResponseBytes)
        {
            lease = share.Take(bytes);
            if (share.Used > share.Limit)
                share.ReportShortage();
        }
        else if (!share.TryTake(bytes, Client.Responses, out lease))
        {
            // Others may have filled the share, and are about to be closed for it.
            if (share.Used - (own?.Bytes ?? 0) + bytes > 2 * share.Limit)
            {
                parts.Evictions.Close(connection, $"the memory for responses has no room for one of {encoded} bytes");
                return null;
            }

            lease = share.Take(bytes);
        }

        return response = new Transfer(share, lease, writer.Length) { HoldsColdCache = holdsColdCache };
    }

    private static (long Encoded, bool HoldsColdCache) Measure(IReadOnlyList<WireSegment> segments)
    {
        (long Encoded, bool HoldsColdCache) found = default;
        for (int i = 0; i < segments.Count; i++)
        {
            if (segments[i].Region is { } region)
                found.HoldsColdCache |= region.File is CachedBlock;
            else
                found.Encoded += segments[i].Length;
        }

        return found;
    }
}
