using Moldau.Broker.Requests;
using Moldau.Broker.Requests.Pipeline;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Testing.Nodes;

/// <summary>
/// Delays requests of clients and answers them with errors, as the test demands, on all nodes of a cluster. Requests of the nodes
/// themselves pass. Thread-safe.
/// </summary>
internal sealed class RequestFaults(TimeProvider time) : IRequestFilter
{
    private readonly Lock gate = new();
    private readonly Dictionary<(string? Client, ApiKey Api), (ErrorCode Error, int Times)> errors = [];
    private readonly Dictionary<(string? Client, ApiKey? Api), TimeSpan> delays = [];
    private volatile bool isActive;

    /// <summary>Gets or sets whether a question to the authorizer is answered with the ACLs, as Apache Kafka does.</summary>
    public bool HidesDecisions { get; set; }

    /// <summary>Gets the fetches of consumers, which see the same requests.</summary>
    public FetchWatch Fetches { get; } = new();

    /// <summary>Answers the next requests of an API with an error: those with a client id, or of all clients.</summary>
    public void Fail(string? client, ApiKey api, ErrorCode error, int times)
    {
        lock (gate)
        {
            if (times > 0)
                errors[(client, api)] = (error, times);
            else
                errors.Remove((client, api));
            Changed();
        }
    }

    /// <summary>Delays the requests of a client and an API. Null stands for all that have no delay of their own.</summary>
    public void Delay(string? client, ApiKey? api, TimeSpan delay)
    {
        lock (gate)
        {
            if (delay > TimeSpan.Zero)
                delays[(client, api)] = delay;
            else
                delays.Remove((client, api));
            Changed();
        }
    }

    /// <summary>Ends all delays and errors.</summary>
    public void Clear()
    {
        lock (gate)
        {
            errors.Clear();
            delays.Clear();
            Changed();
        }
    }

    public bool Concerns(RequestContext context)
    {
        if (IsOfNode(context))
            return false;
        Fetches.Observe(context);
        return isActive || HidesDecisions;
    }

    public async ValueTask<bool> PassAsync(RequestContext context)
    {
        if (HidesDecisions && context.RequestMessage is DescribeAclsRequest question)
            question.UnknownTags = null;
        (string? client, ApiKey api) = (context.ClientId, context.Handler.Key);
        if ((DelayOf(client, api) ?? DelayOf(client, null) ?? DelayOf(null, api) ?? DelayOf(null, null)) is { } delay)
            await Task.Delay(delay, time, context.Cancellation);
        if ((TakeError(client, api) ?? TakeError(null, api)) is not { } error)
            return true;
        ErrorResponses.Fill(context, error);
        return false;
    }

    private static bool IsOfNode(RequestContext context) =>
        context.Connection.Listener.Kind == ListenerKind.Controller
        || context.RequestMessage switch
        {
            FetchRequest fetch => fetch.ReplicaId >= 0 || fetch.ReplicaState.ReplicaId >= 0,
            OffsetForLeaderEpochRequest epochs => epochs.ReplicaId >= 0,
            AddPartitionsToTxnRequest => context.Version >= 4,
            BrokerRegistrationRequest or BrokerHeartbeatRequest or AlterPartitionRequest or EnvelopeRequest or WriteTxnMarkersRequest =>
                true,
            InitializeShareGroupStateRequest
            or ReadShareGroupStateRequest
            or ReadShareGroupStateSummaryRequest
            or WriteShareGroupStateRequest
            or DeleteShareGroupStateRequest => true,
            _ => false,
        };

    private TimeSpan? DelayOf(string? client, ApiKey? api)
    {
        lock (gate)
            return delays.TryGetValue((client, api), out TimeSpan delay) ? delay : null;
    }

    private ErrorCode? TakeError(string? client, ApiKey api)
    {
        lock (gate)
        {
            if (!errors.TryGetValue((client, api), out (ErrorCode Error, int Times) next))
                return null;
            if (next.Times > 1)
                errors[(client, api)] = next with { Times = next.Times - 1 };
            else
                errors.Remove((client, api));
            Changed();
            return next.Error;
        }
    }

    private void Changed() => isActive = errors.Count > 0 || delays.Count > 0;
}
