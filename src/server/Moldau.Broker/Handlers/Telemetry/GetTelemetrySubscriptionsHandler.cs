using Moldau.Broker.Requests;
using Moldau.Protocol;
using Moldau.Protocol.Compression;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Handlers;

/// <summary>
/// GetTelemetrySubscriptions (key 71, v0): tells a client which metrics to push, and how often (KIP-714). Assigns an id to clients that
/// have none.
/// </summary>
/// <remarks>Error: THROTTLING_QUOTA_EXCEEDED, if the client asks again before its interval has passed.</remarks>
internal sealed class GetTelemetrySubscriptionsHandler(TelemetryInstanceCache instances, int maxBytes)
    : ApiHandler<GetTelemetrySubscriptionsRequest, GetTelemetrySubscriptionsResponse>(ApiKey.GetTelemetrySubscriptions, 0, 0)
{
    // In order of preference, as in Kafka.
    private static readonly CompressionType[] Codecs =
    [
        CompressionType.Zstd,
        CompressionType.Lz4,
        CompressionType.Gzip,
        CompressionType.Snappy,
    ];

    protected internal override ValueTask HandleAsync(Context context)
    {
        Uuid id = context.Request.ClientInstanceId == Uuid.Zero ? instances.NewId() : context.Request.ClientInstanceId;
        context.Response.ErrorCode = (short)instances.With(id, context, (instance, nowMs) => Answer(context.Response, instance, nowMs));
        return ValueTask.CompletedTask;
    }

    private ErrorCode Answer(GetTelemetrySubscriptionsResponse response, TelemetryInstance instance, long nowMs)
    {
        if (!instance.MayGet(nowMs))
            return ErrorCode.ThrottlingQuotaExceeded;
        instance.LastError = ErrorCode.None;
        response.ClientInstanceId = instance.Id;
        response.SubscriptionId = instance.SubscriptionId;
        response.AcceptedCompressionTypes.AddRange(Codecs.Select(static codec => (sbyte)codec));
        response.PushIntervalMs = instance.IntervalMs;
        response.TelemetryMaxBytes = maxBytes;
        // Totals, so that a lost push loses nothing, and another node continues with the right values.
        response.DeltaTemporality = false;
        response.RequestedMetrics.AddRange(instance.Metrics.AsSpan());
        return ErrorCode.None;
    }
}
