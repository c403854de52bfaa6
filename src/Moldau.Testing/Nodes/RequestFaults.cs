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
    private readonly Dictionary<ApiKey, (ErrorCode Error, int Times)> errors = [];
    private readonly Dictionary<ApiKey, TimeSpan> delays = [];
    private TimeSpan delayOfAll;
    private volatile bool isActive;

    /// <summary>Gets or sets whether a question to the authorizer is answered with the ACLs, as Apache Kafka does.</summary>
    public bool HidesDecisions { get; set; }

    /// <summary>Answers the next requests of an API with an error.</summary>
    public void Fail(ApiKey api, ErrorCode error, int times)
    {
        lock (gate)
        {
            if (times > 0)
                errors[api] = (error, times);
            else
                errors.Remove(api);
            Changed();
        }
    }

    /// <summary>Delays the requests of an API, or of all that have no delay of their own.</summary>
    public void Delay(ApiKey? api, TimeSpan delay)
    {
        lock (gate)
        {
            if (api is not { } one)
                delayOfAll = delay;
            else if (delay > TimeSpan.Zero)
                delays[one] = delay;
            else
                delays.Remove(one);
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
            delayOfAll = TimeSpan.Zero;
            Changed();
        }
    }

    public bool Concerns(RequestContext context) => (isActive || HidesDecisions) && !IsOfNode(context);

    public async ValueTask<bool> PassAsync(RequestContext context)
    {
        if (HidesDecisions && context.RequestMessage is DescribeAclsRequest question)
            question.UnknownTags = null;
        TimeSpan delay;
        lock (gate)
            delay = delays.GetValueOrDefault(context.Handler.Key, delayOfAll);
        if (delay > TimeSpan.Zero)
            await Task.Delay(delay, time, context.Cancellation);
        if (TakeError(context.Handler.Key) is not { } error)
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

    private ErrorCode? TakeError(ApiKey api)
    {
        lock (gate)
        {
            if (!errors.TryGetValue(api, out (ErrorCode Error, int Times) next))
                return null;
            if (next.Times > 1)
                errors[api] = next with { Times = next.Times - 1 };
            else
                errors.Remove(api);
            Changed();
            return next.Error;
        }
    }

    private void Changed() => isActive = errors.Count > 0 || delays.Count > 0 || delayOfAll > TimeSpan.Zero;
}
