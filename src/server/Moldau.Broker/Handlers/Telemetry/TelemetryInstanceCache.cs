using System.Net;
using Moldau.Broker.Metrics;
using Moldau.Broker.Quotas;
using Moldau.Broker.Requests;
using Moldau.Broker.Requests.Connections;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Broker.Handlers;

/// <summary>
/// Holds the clients that push metrics, up to <see cref="Limits.TelemetryInstances"/>. A client is forgotten when its connection is closed,
/// when it is silent for three intervals, or when others need the place. It then reads its subscription again. Thread-safe.
/// </summary>
internal sealed class TelemetryInstanceCache(TelemetrySubscriptions subscriptions, IScheduler scheduler)
{
    private const int ShortestMemoryMs = 60_000;

    private readonly Lock gate = new();
    private readonly Dictionary<Uuid, LinkedListNode<TelemetryInstance>> byId = [];

    // The one that was used last comes last.
    private readonly LinkedList<TelemetryInstance> byUse = new();

    /// <summary>Returns for how long a client with an interval is remembered.</summary>
    public static long MemoryMs(int intervalMs) => Math.Max(ShortestMemoryMs, 3L * intervalMs);

    /// <summary>Returns a new id for a client.</summary>
    public Uuid NewId() => RandomIds.Next(scheduler);

    /// <summary>Runs a step of a request with the instance of its client, which is created or renewed if necessary.</summary>
    /// <param name="id">The id of the client instance.</param>
    /// <param name="context">The request.</param>
    /// <param name="step">The step. Called with the time, one at a time.</param>
    public T With<T>(Uuid id, RequestContext context, Func<TelemetryInstance, long, T> step)
    {
        long nowMs = scheduler.Time.MonotonicMs;
        TelemetryInstance instance;
        bool isNew;
        T result;
        lock (gate)
        {
            RemoveForgotten(nowMs);
            instance = Find(id, context, out isNew);
            instance.LastUsedMs = nowMs;
            result = step(instance, nowMs);
        }

        // Outside the lock: if the connection is closed, this removes the instance at once.
        if (isNew)
            instance.WhenClosed = context.Cancellation.UnsafeRegister(_ => Remove(instance), null);
        return result;
    }

    private TelemetryInstance Find(Uuid id, RequestContext context, out bool isNew)
    {
        isNew = false;
        SubscriptionSet current = subscriptions.Current;
        if (byId.TryGetValue(id, out LinkedListNode<TelemetryInstance>? known))
        {
            byUse.Remove(known);
            byUse.AddLast(known);
            if (ReferenceEquals(known.Value.Subscriptions, current))
                return known.Value;
            Remove(known);
        }

        isNew = true;
        var instance = new TelemetryInstance(id, LabelsOf(id, context), current);
        byId.Add(id, byUse.AddLast(instance));
        return instance;
    }

    private void RemoveForgotten(long nowMs)
    {
        while (
            byUse.First is { } first
            && (byUse.Count >= Limits.TelemetryInstances || nowMs - first.Value.LastUsedMs > MemoryMs(first.Value.IntervalMs))
        )
            Remove(first);
    }

    private void Remove(TelemetryInstance instance)
    {
        lock (gate)
        {
            if (byId.TryGetValue(instance.Id, out LinkedListNode<TelemetryInstance>? known) && ReferenceEquals(known.Value, instance))
                Remove(known);
        }
    }

    private void Remove(LinkedListNode<TelemetryInstance> node)
    {
        byId.Remove(node.Value.Id);
        byUse.Remove(node);
        node.Value.WhenClosed.Unregister();
    }

    private static Dictionary<string, string> LabelsOf(Uuid id, RequestContext context)
    {
        ClientConnection connection = context.Connection;
        return new Dictionary<string, string>
        {
            [ClientLabels.InstanceId] = id.ToString(),
            [ClientLabels.ClientId] = ClientNames.Cut(context.ClientId ?? ""),
            [ClientLabels.SoftwareName] = connection.SoftwareName,
            [ClientLabels.SoftwareVersion] = connection.SoftwareVersion,
            [ClientLabels.SourceAddress] = connection.RemoteAddress?.ToString() ?? "",
            [ClientLabels.SourcePort] = $"{(connection.Remote as IPEndPoint)?.Port}",
        };
    }
}
