using System.Collections.Concurrent;
using Moldau.Client;
using Moldau.Protocol;

namespace Moldau.Broker.Peers;

/// <summary>
/// Sends what this node asks other brokers in common requests. Thread-safe.
/// </summary>
/// <remarks>
/// A broker answers a request when all its items are done, and the requests of a connection in order. So only the items of one lane share
/// requests: those that wait for the same thing, such as one shard of a coordinator. A lane has one request on its way, and the next one
/// takes everything that was asked meanwhile. Each busy lane has a connection of its own, so that a slow lane delays no other.
/// </remarks>
/// <typeparam name="TItem">The part of a request that asks one thing.</typeparam>
/// <typeparam name="TAnswer">The part of the response that answers it.</typeparam>
internal abstract class RequestBatcher<TItem, TAnswer>
{
    /// <summary>Maximum number of items in one request.</summary>
    private const int ItemsPerRequest = 1000;

    /// <summary>Maximum number of items that wait in a lane. Further ones fail, and are repeated by those who have asked.</summary>
    internal const int ItemsPerLane = 100_000;

    /// <summary>
    /// Maximum number of connections to a broker. Further lanes share them. More than the 50 shards that a coordinator has by default.
    /// </summary>
    internal const int ConnectionsPerBroker = 64;

    private readonly ConcurrentDictionary<int, BusyLanes> brokers = new();

    /// <summary>Asks a broker.</summary>
    /// <param name="broker">The broker.</param>
    /// <param name="laneId">The same number for items that may wait for each other. They are sent in order.</param>
    /// <param name="item">The question.</param>
    /// <exception cref="KafkaException">The broker is not available, the connection was lost, or the lane is full.</exception>
    protected Task<TAnswer> AskAsync(BrokerId broker, long laneId, TItem item)
    {
        BusyLanes lanes = brokers.GetOrAdd(broker, static _ => new BusyLanes());
        var asked = new Asked(item);
        Lane? idle = null;
        lock (lanes)
        {
            Lane lane = lanes.Find(laneId) ?? (idle = lanes.Add(laneId));
            if (lane.Waiting.Count >= ItemsPerLane)
                return Task.FromException<TAnswer>(
                    new KafkaConnectionException($"{ItemsPerLane} requests wait for broker {broker} already")
                );
            lane.Waiting.Enqueue(asked);
        }

        if (idle is not null)
            _ = SendWaitingAsync(broker, lanes, idle);
        return asked.Answer.Task;
    }

    /// <summary>Sends items to a broker, and returns the answers in the order of the items.</summary>
    /// <exception cref="KafkaException">The broker is not available, or the connection was lost.</exception>
    protected abstract Task<IReadOnlyList<TAnswer>> SendAsync(Route route, IReadOnlyList<TItem> items);

    private async Task SendWaitingAsync(BrokerId broker, BusyLanes lanes, Lane lane)
    {
        // Connection 0 is left to the other users of the channel.
        var route = new Route(broker, 1 + lane.Connection);
        while (TakeNext(lanes, lane) is { Count: > 0 } next)
        {
            try
            {
                IReadOnlyList<TAnswer> answers = await SendAsync(route, next.ConvertAll(static asked => asked.Item));
                for (int i = 0; i < next.Count; i++)
                    next[i].Answer.SetResult(answers[i]);
            }
            catch (Exception e)
            {
                foreach (Asked asked in next)
                    asked.Answer.TrySetException(e);
            }
        }
    }

    private static List<Asked> TakeNext(BusyLanes lanes, Lane lane)
    {
        List<Asked> next = [];
        lock (lanes)
        {
            while (next.Count < ItemsPerRequest && lane.Waiting.TryDequeue(out Asked? asked))
                next.Add(asked);
            if (next.Count == 0)
                lanes.Remove(lane);
        }

        return next;
    }

    /// <summary>Represents the lanes to one broker that have a request on its way.</summary>
    private sealed class BusyLanes
    {
        private readonly Dictionary<long, Lane> lanes = [];
        private readonly int[] lanesOfConnection = new int[ConnectionsPerBroker];

        public Lane? Find(long id) => lanes.GetValueOrDefault(id);

        // The first of the least used connections, so that another one is opened only when all open ones are busy.
        public Lane Add(long id)
        {
            var lane = new Lane(id, Array.IndexOf(lanesOfConnection, lanesOfConnection.Min()));
            lanesOfConnection[lane.Connection]++;
            lanes.Add(id, lane);
            return lane;
        }

        public void Remove(Lane lane)
        {
            lanesOfConnection[lane.Connection]--;
            lanes.Remove(lane.Id);
        }
    }

    private sealed record Lane(long Id, int Connection)
    {
        public Queue<Asked> Waiting { get; } = new();
    }

    private sealed record Asked(TItem Item)
    {
        public TaskCompletionSource<TAnswer> Answer { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
