using Moldau.Client.Clusters;
using Moldau.Client.Connections;
using Moldau.Client.Waiting;
using Moldau.Protocol;
using Moldau.Protocol.Compression;
using Moldau.Protocol.Messages;

namespace Moldau.Client.Telemetry.Pushing;

/// <summary>
/// Sends the metrics of a client to its brokers, if these have a subscription for it (KIP-714). Begins a moment after the client has reached its
/// cluster, so that short programs send nothing. Thread-safe.
/// </summary>
internal sealed class MetricsPusher(Cluster cluster)
{
    // As in Java, so that clients that were started together do not push together.
    private const double FirstPushFrom = 0.5,
        FirstPushRange = 1.0;

    private readonly Lock gate = new();
    private readonly Dictionary<int, InstanceMeter> meters = [];
    private readonly List<(int Id, InstanceMeter Meter)> ended = [];
    private readonly Permits turn = new(1);
    private readonly CancellationTokenSource closing = new();
    private readonly HashSet<CompressionType> refusedCodecs = [];
    private readonly PushedSums sums = new();
    private readonly DateTimeOffset startedAt = cluster.Scheduler.Time.GetUtcNow();
    private DateTimeOffset pushedAt = cluster.Scheduler.Time.GetUtcNow();
    private ApplicationMeter? application;
    private GetTelemetrySubscriptionsResponse? subscription;
    private Uuid id;
    private bool isStarted;

    private TimeSpan Interval =>
        subscription is { PushIntervalMs: > 0 } known ? TimeSpan.FromMilliseconds(known.PushIntervalMs) : Limits.TelemetryInterval;

    /// <summary>Adds the metrics of a producer or consumer, until <see cref="Remove"/>.</summary>
    /// <param name="owner">The id of the producer or consumer.</param>
    /// <param name="meter">Its meter.</param>
    public void Add(int owner, InstanceMeter meter)
    {
        lock (gate)
            meters[owner] = meter;
        StartIfNeeded();
    }

    /// <summary>Removes the metrics of a producer or consumer that is closed, after one more push.</summary>
    public void Remove(int owner)
    {
        lock (gate)
        {
            if (meters.Remove(owner, out InstanceMeter? meter) && subscription is { RequestedMetrics.Count: > 0 })
                ended.Add((owner, meter));
        }
    }

    /// <summary>Returns the meter for the connections of a producer or consumer; null for shared connections.</summary>
    public ConnectionMeter? ConnectionsOf(int owner)
    {
        lock (gate)
            return meters.GetValueOrDefault(owner)?.Connections;
    }

    /// <summary>Starts the pushes, if there is something to push and a broker to push it to.</summary>
    public void StartIfNeeded()
    {
        lock (gate)
        {
            bool hasMetrics = meters.Count > 0 || cluster.Options.PushedMeters.Count > 0;
            if (isStarted || !cluster.Options.MetricsPush || !cluster.WasReached || !hasMetrics)
                return;
            isStarted = true;
            if (cluster.Options.PushedMeters is { Count: > 0 } names)
                application = new ApplicationMeter(names);
        }

        _ = cluster.Scheduler.Start("metrics", RunAsync);
    }

    /// <summary>Returns the id under which brokers know the client.</summary>
    /// <exception cref="KafkaException">The broker does not accept metrics, or does not respond.</exception>
    public Task<Uuid> GetIdAsync(CancellationToken cancellation) =>
        cluster.Retries.RunAsync(
            "the id of the client",
            cluster.Options.OperationTimeout,
            async token =>
            {
                await turn.AcquireAsync(1, token);
                try
                {
                    ErrorCode error = id == Uuid.Zero ? await SubscribeAsync(token) : ErrorCode.None;
                    return error == ErrorCode.None
                        ? id
                        : throw KafkaException.Of(error, "the id of the client", ApiKey.GetTelemetrySubscriptions);
                }
                finally
                {
                    turn.Release(1);
                }
            },
            cancellation
        );

    /// <summary>Ends the pushes with a last one, if the client is subscribed.</summary>
    public async Task EndAsync()
    {
        using var over = new CancellationTokenSource(Limits.ConnectionCloseTime, cluster.Scheduler.Time);
        closing.Cancel();
        application?.Dispose();
        if (subscription is not { RequestedMetrics.Count: > 0 })
            return;
        try
        {
            await turn.AcquireAsync(1, over.Token);
            await PushAsync(isLast: true, over.Token);
        }
        catch (Exception e) when (e is KafkaException or OperationCanceledException)
        {
            // The broker forgets the client after three intervals.
        }
    }

    private async Task RunAsync()
    {
        TimeSpan? pause = Limits.TelemetryDelay;
        while (pause is { } time && !cluster.Links.Closing.IsCancellationRequested)
        {
            await cluster.Scheduler.Delay(time, closing.Token);
            await turn.AcquireAsync(1, closing.Token);
            try
            {
                pause = await StepAsync(closing.Token);
            }
            catch (KafkaException e)
            {
                // Metrics are not worth a retry before the next interval.
                pause = e is UnsupportedApiException ? null : Interval;
            }
            finally
            {
                turn.Release(1);
            }
        }
    }

    // Subscribes or pushes, and returns the time until the next step.
    private async Task<TimeSpan?> StepAsync(CancellationToken cancellation)
    {
        ErrorCode error;
        if (subscription is { RequestedMetrics.Count: > 0 })
        {
            error = await PushAsync(isLast: false, cancellation);
            if (error == ErrorCode.None)
                return Interval;
        }
        else
        {
            error = await SubscribeAsync(cancellation);
            if (error == ErrorCode.None)
                return subscription!.RequestedMetrics.Count == 0
                    ? Interval
                    : Interval * (FirstPushFrom + (FirstPushRange * cluster.Links.Random(1000) / 1000));
        }

        TimeSpan? pause = TelemetryAnswer.PauseAfter(error, Interval);
        subscription = null;
        if (pause is null)
            cluster.Logger.MetricsRefused(error.KafkaName());
        return pause;
    }

    private async Task<ErrorCode> SubscribeAsync(CancellationToken cancellation)
    {
        KafkaConnection connection = await cluster.AnyAsync(isRepeated: false, cancellation);
        GetTelemetrySubscriptionsResponse response = await connection.SendAsync(
            new GetTelemetrySubscriptionsRequest { ClientInstanceId = id },
            version: connection.VersionOf(ApiKey.GetTelemetrySubscriptions),
            cancellation: cancellation
        );
        if (response.ErrorCode != 0)
            return (ErrorCode)response.ErrorCode;
        if (id == Uuid.Zero)
            id = response.ClientInstanceId;
        subscription = response;
        return ErrorCode.None;
    }

    private async Task<ErrorCode> PushAsync(bool isLast, CancellationToken cancellation)
    {
        GetTelemetrySubscriptionsResponse wanted = subscription!;
        KafkaConnection connection = await cluster.AnyAsync(isRepeated: false, cancellation);
        DateTimeOffset now = cluster.Scheduler.Time.GetUtcNow();
        MetricsData data = Collect(wanted, now);
        CompressionType codec = CodecOf(wanted);
        using var compressed = new PooledBuffer();
        RecordCompression.Compress(codec, CompressionLevels.Default(codec), data.Written, compressed);
        PushTelemetryResponse response = await connection.SendAsync(
            new PushTelemetryRequest
            {
                ClientInstanceId = id,
                SubscriptionId = wanted.SubscriptionId,
                Terminating = isLast,
                CompressionType = (sbyte)codec,
                Metrics = compressed.Span.ToArray(),
            },
            version: connection.VersionOf(ApiKey.PushTelemetry),
            cancellation: cancellation
        );
        var error = (ErrorCode)response.ErrorCode;
        if (error == ErrorCode.None)
        {
            sums.Confirm();
            pushedAt = now;
        }
        else if (error == ErrorCode.UnsupportedCompressionType)
        {
            refusedCodecs.Add(codec);
        }

        return error;
    }

    private MetricsData Collect(GetTelemetrySubscriptionsResponse wanted, DateTimeOffset now)
    {
        (int Id, InstanceMeter Meter)[] all;
        lock (gate)
        {
            all = [.. meters.Select(static each => (each.Key, each.Value)), .. ended];
            ended.Clear();
        }

        sums.Begin();
        bool isDelta = wanted.DeltaTemporality;
        var data = new MetricsData([.. wanted.RequestedMetrics], isDelta ? sums : null, isDelta ? pushedAt : startedAt, now);
        foreach ((int owner, InstanceMeter meter) in all)
            data.Add(owner, meter.Labels, meter.Write);
        if (application is not null)
            data.Add(0, [], application.Write);
        return data;
    }

    private CompressionType CodecOf(GetTelemetrySubscriptionsResponse wanted)
    {
        foreach (sbyte codec in wanted.AcceptedCompressionTypes)
        {
            var type = (CompressionType)codec;
            if (Enum.IsDefined(type) && !refusedCodecs.Contains(type))
                return type;
        }

        return CompressionType.None;
    }
}
