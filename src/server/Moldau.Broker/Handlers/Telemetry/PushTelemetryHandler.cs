using Microsoft.Extensions.Logging;
using Moldau.Broker.Metrics;
using Moldau.Broker.Requests;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Compression;
using Moldau.Protocol.Messages;
using Moldau.Runtime;
using PooledBuffer = Moldau.Protocol.Compression.PooledBuffer;

namespace Moldau.Broker.Handlers;

/// <summary>PushTelemetry (key 72, v0): takes the metrics of a client (KIP-714).</summary>
/// <remarks>
/// Errors: INVALID_REQUEST (no instance id, or a push after the last one), THROTTLING_QUOTA_EXCEEDED (before the interval has passed),
/// UNKNOWN_SUBSCRIPTION_ID (the subscription has changed), UNSUPPORTED_COMPRESSION_TYPE, TELEMETRY_TOO_LARGE, INVALID_RECORD (not the
/// metrics of OpenTelemetry, or too many labels).
/// </remarks>
internal sealed class PushTelemetryHandler(
    TelemetryInstanceCache instances,
    ClientTelemetryTable table,
    int maxBytes,
    IScheduler scheduler,
    ILogger logger
) : ApiHandler<PushTelemetryRequest, PushTelemetryResponse>(ApiKey.PushTelemetry, 0, 0)
{
    // The port would make a new series of each connection.
    private static readonly string[] Shown =
    [
        ClientLabels.InstanceId,
        ClientLabels.ClientId,
        ClientLabels.SoftwareName,
        ClientLabels.SoftwareVersion,
    ];

    private readonly WarningLimiter fullTable = new(scheduler.Time, Limits.RepeatedWarning);

    protected internal override async ValueTask HandleAsync(Context context)
    {
        PushTelemetryRequest request = context.Request;
        if (request.ClientInstanceId == Uuid.Zero || request.ClientInstanceId == Uuid.ClusterMetadata)
        {
            context.Response.ErrorCode = (short)ErrorCode.InvalidRequest;
            return;
        }

        (TelemetryInstance instance, ErrorCode error) = instances.With(request.ClientInstanceId, context, (known, nowMs) =>
        {
            known.LastError = Check(request, known, nowMs);
            known.IsTerminating = request.Terminating;
            return (known, known.LastError);
        });
        if (error == ErrorCode.None && request.Metrics.Length > 0)
        {
            // Off the network threads: up to a megabyte is decompressed and parsed.
            await scheduler.RunBlocking(() => error = Store(request, instance));
        }

        context.Response.ErrorCode = (short)error;
    }

    private ErrorCode Check(PushTelemetryRequest request, TelemetryInstance instance, long nowMs)
    {
        if (instance.IsTerminating)
            return ErrorCode.InvalidRequest;
        if (!instance.MayPush(nowMs) && !request.Terminating)
            return ErrorCode.ThrottlingQuotaExceeded;
        if (request.SubscriptionId != instance.SubscriptionId)
            return ErrorCode.UnknownSubscriptionId;
        if (request.CompressionType is < (sbyte)CompressionType.None or > (sbyte)CompressionType.Zstd)
            return ErrorCode.UnsupportedCompressionType;
        return request.Metrics.Length > maxBytes ? ErrorCode.TelemetryTooLarge : ErrorCode.None;
    }

    private ErrorCode Store(PushTelemetryRequest request, TelemetryInstance instance)
    {
        try
        {
            using var decompressed = new PooledBuffer();
            RecordCompression.Decompress((CompressionType)request.CompressionType, request.Metrics, maxBytes, decompressed);
            KeyValuePair<string, string>[] labels = [.. Shown.Select(name => KeyValuePair.Create(name, instance.Labels[name]))];
            IReadOnlyList<ClientPoint> points = ClientMetricsReader.Read(decompressed.Span, ClientPoint.BytesOf(labels));
            logger.TelemetryPushed(
                instance.Labels[ClientLabels.ClientId],
                instance.Labels[ClientLabels.SoftwareName],
                instance.Labels[ClientLabels.SoftwareVersion],
                points.Count
            );
            bool isStored = table.TryStore(instance.Id, labels, points, TelemetryInstanceCache.MemoryMs(instance.IntervalMs));
            if (!isStored && fullTable.ShouldLog(out int times))
                logger.TelemetryDropped(times, (int)table.BytesMax);
            return ErrorCode.None;
        }
        catch (RecordFormatException e) when (e.Error == RecordFormatError.TooLarge)
        {
            return ErrorCode.TelemetryTooLarge;
        }
        catch (Exception e) when (e is RecordFormatException or InvalidDataException)
        {
            return ErrorCode.InvalidRecord;
        }
    }
}
