using Moldau.Broker.Replication;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;

namespace Moldau.Broker.Requests.Pipeline;

/// <summary>
/// Holds back requests while the listener between brokers accepts connections before the node has started. Only brokers that read its
/// replicas are served. All other requests wait, as their connections would in the backlog. Thread-safe.
/// </summary>
internal sealed class StartGate(IScheduler scheduler)
{
    /// <summary>Interval at which a request checks whether its client still waits.</summary>
    private static readonly TimeSpan ClientCheck = TimeSpan.FromSeconds(1);

    private readonly TaskCompletionSource ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile bool isShut;

    /// <summary>Begins to hold back requests. Called at most once.</summary>
    public void Shut() => isShut = true;

    /// <summary>Lets all requests pass.</summary>
    public void Open()
    {
        isShut = false;
        ended.TrySetResult();
    }

    /// <summary>Drops the requests that wait, and all later ones, because the node stops before it has started.</summary>
    public void Abandon() => ended.TrySetResult();

    /// <summary>Returns whether a request has to wait.</summary>
    public bool Holds(RequestContext context) =>
        isShut && context.Connection.Listener.Kind != ListenerKind.Controller && !IsOfReader(context);

    /// <summary>Waits until the node has started. Returns false, and has the connection closed, if it stops or the client leaves.</summary>
    public async Task<bool> WaitAsync(RequestContext context)
    {
        while (!await ended.Task.EndsWithinAsync(ClientCheck, scheduler) && !context.Connection.HasClientLeft) { }

        context.ClosesConnection = isShut;
        return !context.ClosesConnection;
    }

    // The client id grants nothing. It keeps ApiVersions from telling other clients that the node is up, with outdated features.
    private static bool IsOfReader(RequestContext context) =>
        LeaderConnection.HasClientId(context.ClientId)
        && (
            context.Handler.Key is ApiKey.ApiVersions or ApiKey.SaslHandshake or ApiKey.SaslAuthenticate
            || (context.RequestMessage is FetchRequest fetch && ReplicaReader.IsRead(fetch))
        );
}
