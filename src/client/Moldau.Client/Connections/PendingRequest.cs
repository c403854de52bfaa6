using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Client.Connections;

/// <summary>Represents a request that is encoded and has not been completed yet.</summary>
internal abstract class PendingRequest(ApiKey api, short version, int correlationId)
{
    public ApiKey Api => api;

    public short Version => version;

    public int CorrelationId => correlationId;

    /// <summary>Gets or sets the encoded frame; null after it has been sent.</summary>
    public WireWriter? Frame { get; set; }

    /// <summary>Gets or sets the time at which the request times out, as a timestamp of the clock.</summary>
    public long Deadline { get; set; }

    /// <summary>Gets the time at which the request was queued, as a timestamp of the clock.</summary>
    public long QueuedAt { get; init; }

    /// <summary>Gets how long the request allows the broker to wait for records, or for other members of a group.</summary>
    public TimeSpan AllowedWait { get; init; }

    /// <summary>Gets the throttle time in the response: the client must not send further requests before it has passed.</summary>
    public TimeSpan Throttle { get; protected set; }

    /// <summary>Gets whether the broker sends a response. With acks=0 it does not.</summary>
    public virtual bool HasResponse => true;

    /// <summary>
    /// Gets the number of slots of the connection that are released with the response; 0 for requests of a caller that holds all slots.
    /// </summary>
    public int Slots { get; init; } = 1;

    /// <summary>Gets the caller's memory for the frame of the response; null if the connection provides it.</summary>
    public ResponseBuffer? Buffer { get; init; }

    /// <summary>
    /// Gets whether the record bytes of the response are slices of its frame, so that the frame cannot return to the pool.
    /// </summary>
    public bool KeepsFrame => api is ApiKey.Fetch or ApiKey.ShareFetch or ApiKey.FetchSnapshot;

    /// <summary>Returns the <see cref="AllowedWait"/> of a request with a timeout.</summary>
    public static TimeSpan AllowedWaitOf(IRequest request, TimeSpan timeout) =>
        request switch
        {
            FetchRequest fetch => TimeSpan.FromMilliseconds(fetch.MaxWaitMs),
            ShareFetchRequest fetch => TimeSpan.FromMilliseconds(fetch.MaxWaitMs),
            JoinGroupRequest or SyncGroupRequest => timeout,
            _ => TimeSpan.Zero,
        };

    public abstract void Complete(ReadOnlyMemory<byte> frame, StringCache strings);

    public abstract void Fail(Exception failure);
}

/// <summary>Represents a request with a response of type <typeparamref name="TResponse"/>.</summary>
internal sealed class PendingRequest<TResponse>(ApiKey api, short version, int correlationId) : PendingRequest(api, version, correlationId)
    where TResponse : IResponse, new()
{
    private readonly TaskCompletionSource<TResponse> completion = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Task<TResponse> Response => completion.Task;

    public override void Complete(ReadOnlyMemory<byte> frame, StringCache strings)
    {
        var reader = new WireReader(frame, strings);
        int correlationId = MessageFrame.ReadResponseHeader(ref reader, Api, Version);
        if (correlationId != CorrelationId)
        {
            throw new WireFormatException(
                "ResponseHeader.CorrelationId",
                $"the response has the id {correlationId}, the request {CorrelationId}",
                0
            );
        }

        short version = IsRefusedApiVersions(reader) ? (short)0 : Version;
        var response = new TResponse();
        response.Read(ref reader, version);
        Throttle = TimeSpan.FromMilliseconds(Math.Max(0, response.ThrottleTimeMs));
        completion.TrySetResult(response);
    }

    public override void Fail(Exception failure)
    {
        if (completion.TrySetException(failure))
            _ = completion.Task.Exception;
    }

    // A broker that does not support the version of an ApiVersions request responds in version 0, which begins with the error code.
    private bool IsRefusedApiVersions(WireReader reader) =>
        Api == ApiKey.ApiVersions && reader.Remaining >= 2 && reader.ReadInt16() == (short)ErrorCode.UnsupportedVersion;
}

/// <summary>Represents a request without a response, which is complete when it has been sent.</summary>
internal sealed class OneWayRequest(ApiKey api, short version, int correlationId) : PendingRequest(api, version, correlationId)
{
    private readonly TaskCompletionSource sent = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Task Sent => sent.Task;

    public override bool HasResponse => false;

    public override void Complete(ReadOnlyMemory<byte> frame, StringCache strings) => sent.TrySetResult();

    public override void Fail(Exception failure)
    {
        if (sent.TrySetException(failure))
            _ = sent.Task.Exception;
    }
}
