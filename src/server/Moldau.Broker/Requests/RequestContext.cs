using Moldau.Broker.Metrics;
using Moldau.Broker.Requests.Connections;
using Moldau.Broker.Requests.Pipeline;
using Moldau.Coordinators.Groups;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;

namespace Moldau.Broker.Requests;

/// <summary>A request from its decoding until its response has been sent. Recycled afterwards: nobody may keep a reference.</summary>
internal abstract class RequestContext : IMeasuredRequest
{
    private int hasAllowedNext;
    private Access? forwarded;
    private bool hasFailed;
    private RequestTimes times;
    private ValueTask handling;
    private Action? finish;

    /// <summary>Gets the connection that the request came on.</summary>
    public ClientConnection Connection { get; private set; } = null!;

    /// <summary>Gets the version of the request, which is also the response's.</summary>
    public short Version { get; internal set; }

    /// <summary>Gets the number by which the client matches the response to the request.</summary>
    public int CorrelationId { get; internal set; }

    /// <summary>Gets the <c>client.id</c>; null if the client sent none.</summary>
    public string? ClientId { get; internal set; }

    /// <summary>Gets the size of the request with its header, in bytes.</summary>
    public int FrameBytes { get; internal set; }

    /// <summary>Gets what the caller may do, with its principal.</summary>
    public Access Access => forwarded ?? Connection.Access;

    /// <summary>Gets whether another broker has forwarded the request for its client.</summary>
    public bool IsForwarded => forwarded is not null;

    /// <summary>Returns NONE if the caller may use a resource in requests of this API, and the error to answer otherwise.</summary>
    public ErrorCode Check(ResourceType type, string name) => Access.Check(Handler.Key, type, name);

    /// <summary>Checks the access to a group as <see cref="Check"/> does, and then returns INVALID_GROUP_ID for an empty id.</summary>
    public ErrorCode CheckGroup(string groupId) =>
        Check(ResourceType.Group, groupId) is not ErrorCode.None and var refusal ? refusal : RequestChecks.GroupId(groupId);

    /// <summary>Gets a token that is cancelled when the connection is closed, so that requests that wait can stop.</summary>
    public CancellationToken Cancellation => Connection.Closed;

    /// <summary>Gets or sets whether the request gets no response, as Produce with acks=0.</summary>
    public bool SendsNoAnswer { get; set; }

    /// <summary>Gets or sets whether the connection is closed instead of a response; earlier responses are still sent.</summary>
    public bool ClosesConnection { get; set; }

    /// <summary>Gets or sets whether the connection is closed after the response, as after a failed login.</summary>
    public bool IsLastAnswer { get; set; }

    /// <summary>Gets whether the frame was a SASL token without a Kafka header. The answer has none either.</summary>
    public bool IsRawToken { get; internal set; }

    /// <summary>
    /// Gets or sets whether the request was not handled because this node is not the active controller. A broker that has forwarded it then
    /// tries the next one.
    /// </summary>
    public bool IsRefusedByController { get; set; }

    /// <summary>Gets or sets whether the request was forwarded for a client that may have given up. It must change nothing.</summary>
    public bool MayBeAbandoned { get; set; }

    /// <summary>Gets or sets an object that the handler reuses: it stays with the recycled context.</summary>
    internal object? Scratch { get; set; }

    /// <summary>Gets or sets the bytes of file regions in the response, which bound the size of a send. Set by Fetch.</summary>
    internal long ResponseBytesHint { get; set; }

    /// <summary>Gets or sets the bytes of the response without file regions; 0 before it is encoded.</summary>
    internal long ResponseBytes { get; set; }

    /// <summary>Gets or sets the memory that was taken before the response was built; null if none was.</summary>
    internal Transfer? Reserved { get; set; }

    /// <summary>Gets or sets the time at which the handler began; 0 unless a quota limits the time of requests.</summary>
    internal long TookThread { get; set; }

    /// <summary>
    /// Gets or sets the time at which the handler had returned; 0 before, and unless a quota limits the time of requests.
    /// </summary>
    internal long LeftThread { get; set; }

    /// <summary>Gets or sets the longest pause that a quota of this node has asked for; null if none has.</summary>
    internal QuotaPause? Pause { get; set; }

    /// <summary>
    /// Gets or sets whether the client asked for an unknown version of ApiVersions: it gets UNSUPPORTED_VERSION in the layout of version 0.
    /// </summary>
    internal bool IsUnknownApiVersion { get; set; }

    /// <summary>Gets or sets whether the response is ready to be sent. Guarded by the lock of the <see cref="ResponseQueue"/>.</summary>
    internal bool IsDone { get; set; }

    ApiKey IMeasuredRequest.Key => Handler.Key;

    string IMeasuredRequest.ApiName => Handler.Name;

    TimeSpan IMeasuredRequest.Waited => Connection.WaitTime;

    IMessage IMeasuredRequest.RequestMessage => RequestMessage;

    IResponse IMeasuredRequest.ResponseMessage => ResponseMessage;

    ref RequestTimes IMeasuredRequest.Times => ref times;

    internal abstract ApiHandler Handler { get; }

    internal abstract IMessage RequestMessage { get; }

    internal abstract IResponse ResponseMessage { get; }

    /// <summary>
    /// Lets the connection begin its next request before this one is answered. The request's <see cref="RecordBytes"/> are invalid afterwards,
    /// because the frame's buffer is reused.
    /// </summary>
    public void AllowNextRequest()
    {
        if (Interlocked.Exchange(ref hasAllowedNext, 1) == 0)
            Connection.AllowNextRequest();
    }

    /// <summary>
    /// Replaces the response by an error of the request as a whole. Returns false and changes nothing if this version of the API has errors
    /// of single items only, if the response was replaced before, or if it contains file regions: they are released after they have been
    /// encoded.
    /// </summary>
    internal bool TryFail(ErrorCode error)
    {
        if (hasFailed || ResponseBytesHint > 0 || !HasErrorCode())
            return false;
        hasFailed = true;
        ResponseMessage.Reset();
        ResponseMessage.ErrorCode = (short)error;
        return true;
    }

    /// <summary>
    /// Makes this the request of a client that another broker has forwarded. The connection continues when the request around this one has
    /// been handled.
    /// </summary>
    internal void ForwardedFrom(Access client)
    {
        forwarded = client;
        hasAllowedNext = 1;
    }

    internal void Begin(ClientConnection connection)
    {
        Connection = connection;
        forwarded = null;
        hasAllowedNext = 0;
        IsRawToken = IsUnknownApiVersion = MayBeAbandoned = false;
        SendsNoAnswer = ClosesConnection = IsLastAnswer = false;
        IsRefusedByController = IsDone = hasFailed = false;
        FrameBytes = 0;
        ResponseBytesHint = ResponseBytes = 0;
        TookThread = LeftThread = 0;
        Pause = null;
    }

    internal abstract ValueTask HandleAsync();

    /// <summary>Has the connection finish the request when its handler has ended. Unlike an async method, this wait allocates nothing.</summary>
    internal void FinishAfter(ValueTask work)
    {
        handling = work;
        finish ??= () =>
        {
            (ValueTask ended, handling) = (handling, default);
            _ = Connection.FinishAsync(this, ended);
        };
        if (work.IsCompleted)
            finish();
        else
            work.GetAwaiter().OnCompleted(finish);
    }

    /// <summary>Recycles the context once its response has been sent or dropped.</summary>
    internal abstract void Release();

    /// <summary>Returns whether this version of the response has an error for the request as a whole.</summary>
    internal bool HasErrorCode() =>
        ResponseMessage.Schema.Fields.Any(field => field.Name == nameof(IResponse.ErrorCode) && field.Versions.Contains(Version));
}

internal abstract class RequestContext<TRequest, TResponse> : RequestContext
    where TRequest : class, IRequest<TResponse>, new()
    where TResponse : class, IResponse, new()
{
    public TRequest Request { get; } = new();

    /// <summary>Gets the response; its fields have their defaults until the handler sets them.</summary>
    public TResponse Response { get; private set; } = new();

    internal sealed override IMessage RequestMessage => Request;

    internal sealed override IResponse ResponseMessage => Response;

    /// <summary>Replaces the response by one that was made elsewhere. The context owns it from then on.</summary>
    public void Answer(TResponse response) => Response = response;
}
