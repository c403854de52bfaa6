using Microsoft.Extensions.Logging;
using Moldau.Broker.Configuration;
using Moldau.Broker.Insight;
using Moldau.Broker.Metrics;
using Moldau.Broker.Peers;
using Moldau.Broker.Quotas;
using Moldau.Broker.Requests.Authentication;
using Moldau.Broker.Requests.Pipeline;
using Moldau.Runtime;
using Moldau.Security;

namespace Moldau.Broker.Requests.Connections;

/// <summary>The parts that all connections of a node share.</summary>
internal sealed record ServerParts(
    NetworkOptions Options,
    HandlerTable Handlers,
    IScheduler Scheduler,
    BufferPool Buffers,
    ResponseWriters Writers,
    ILogger Logger,
    Action<Exception> Fatal
)
{
    /// <summary>Gets the authorizer of the node's clients.</summary>
    public IAuthorizer Authorizer { get; init; } = AllowAll.Instance;

    /// <summary>Gets the function that begins to verify the introduction of a connection; null: no client counts as a node.</summary>
    public Func<NodeIntroduction, ListenerEndpoint, NodeVerification>? VerifyNode { get; init; }

    public IClientQuota Quota { get; init; } = UnlimitedQuota.Instance;

    /// <summary>Gets the limits on how many connections an address opens per second; null: none.</summary>
    public AddressRates? AddressRates { get; init; }

    /// <summary>Gets the metrics of requests. Disposed by <see cref="NetworkServer"/>.</summary>
    public RequestMetrics Metrics { get; init; } = new(Scheduler.Time);

    /// <summary>Gets the filter that requests pass before they are handled; null: none.</summary>
    public IRequestFilter? Filter { get; init; }

    /// <summary>Gets the gate that holds back requests until the node has started; null for none.</summary>
    public StartGate? Gate { get; init; }

    /// <summary>Gets what counts the requests of clients, and records their events; null: nothing does.</summary>
    public RequestOutcomes? Outcomes { get; init; }

    /// <summary>Gets what is called at least every 30 seconds, so that it needs no timer that wakes an idle node.</summary>
    public Action? Housekeeping { get; init; }

    /// <summary>Gets what estimates large responses, so that they wait for memory before they are built; null: none waits.</summary>
    public ResponseSizes? Sizes { get; init; }

    /// <summary>Gets the steps that requests take.</summary>
    public RequestPipeline Pipeline => field ??= new RequestPipeline(Quota, Metrics, Scheduler, Gate, Filter, Outcomes, Sizes);

    /// <summary>Gets the log of connections that were refused.</summary>
    public RefusedClients RefusedClients { get; } = new(Logger, Scheduler.Time);

    public MemoryBudget Budget { get; init; } = new();

    /// <summary>Gets what closes connections for the sake of memory.</summary>
    public Evictions Evictions { get; } = new(Logger, Scheduler.Time);

    /// <summary>Gets what all clients hold together that have not logged in, or not sent a request yet.</summary>
    public ClientMemory Strangers { get; } = new();

    /// <summary>Gets the bound of <c>queued.max.request.bytes</c>, which applies in addition to the budget; null: none.</summary>
    public RequestMemory? Memory { get; } = Options.QueuedMaxRequestBytes > 0 ? new RequestMemory(Options.QueuedMaxRequestBytes) : null;
}
