using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Broker.Metrics;

/// <summary>Holds the latest values that clients have pushed, up to <see cref="BytesMax"/>. Thread-safe.</summary>
internal sealed class ClientTelemetryTable(TimeProvider time)
{
    private readonly Lock gate = new();
    private readonly Dictionary<Uuid, Client> clients = [];
    private long bytes;

    /// <summary>Gets the limit of <see cref="Bytes"/>.</summary>
    public long BytesMax { get; init; } = Limits.TelemetryBytes;

    /// <summary>Gets the estimated memory of the values.</summary>
    public long Bytes => Volatile.Read(ref bytes);

    /// <summary>Replaces the values of a client by those of a push. Returns false if the table is full of the values of others.</summary>
    /// <param name="id">The client instance.</param>
    /// <param name="labels">The labels of the client.</param>
    /// <param name="push">What the client has pushed.</param>
    /// <param name="keepMs">How long the values are kept.</param>
    public bool TryStore(Uuid id, IReadOnlyList<KeyValuePair<string, string>> labels, IReadOnlyList<ClientPoint> push, long keepMs)
    {
        long size = push.Sum(static point => point.Bytes) + (push.Count * ClientPoint.BytesOf(labels));
        long nowMs = time.MonotonicMs;
        lock (gate)
        {
            if (bytes + size > BytesMax)
                RemoveExpired(nowMs);
            clients.Remove(id, out Client? before);
            bytes -= before?.Bytes ?? 0;
            if (bytes + size > BytesMax)
                return false;
            clients.Add(id, new Client(SeriesOf(push, labels, before), size, nowMs + keepMs));
            bytes += size;
            return true;
        }
    }

    /// <summary>
    /// Returns the latest value of each series of each client. A client's values are there until it has pushed nothing for three of its
    /// intervals. Every series has the labels of <see cref="ClientLabels"/>, followed by those that the client has given it, which differ.
    /// </summary>
    public IReadOnlyList<ClientPoint> Latest()
    {
        lock (gate)
        {
            RemoveExpired(time.MonotonicMs);
            return [.. clients.Values.SelectMany(static client => client.Series)];
        }
    }

    /// <summary>Removes the values that have expired.</summary>
    public void Sweep()
    {
        lock (gate)
            RemoveExpired(time.MonotonicMs);
    }

    private static ClientPoint[] SeriesOf(
        IReadOnlyList<ClientPoint> push,
        IReadOnlyList<KeyValuePair<string, string>> labels,
        Client? before
    )
    {
        ClientPoint[] series = [.. push.Select(point => point with { IsDifference = false, Labels = [.. labels, .. point.Labels] })];
        if (before is null || !push.Any(static point => point.IsDifference))
            return series;
        // Counters are asked for as totals, but a client may send differences all the same.
        var totals = new Dictionary<ClientPoint, double>(SameLabels.Instance);
        foreach (ClientPoint one in before.Series)
            totals.TryAdd(one, one.Value);
        for (int i = 0; i < series.Length; i++)
        {
            if (push[i].IsDifference)
                series[i] = series[i] with { Value = series[i].Value + totals.GetValueOrDefault(series[i]) };
        }

        return series;
    }

    private void RemoveExpired(long nowMs)
    {
        foreach ((Uuid id, Client client) in clients)
        {
            if (client.ExpiresMs > nowMs)
                continue;
            clients.Remove(id);
            bytes -= client.Bytes;
        }
    }

    private sealed record Client(ClientPoint[] Series, long Bytes, long ExpiresMs);

    /// <summary>Recognizes a series by its name and labels.</summary>
    private sealed class SameLabels : IEqualityComparer<ClientPoint>
    {
        public static SameLabels Instance { get; } = new();

        public bool Equals(ClientPoint x, ClientPoint y) => x.Name == y.Name && x.Labels.SequenceEqual(y.Labels);

        public int GetHashCode(ClientPoint obj) =>
            obj.Labels.Aggregate(HashCode.Combine(obj.Name), static (hash, label) => HashCode.Combine(hash, label.Key, label.Value));
    }
}
