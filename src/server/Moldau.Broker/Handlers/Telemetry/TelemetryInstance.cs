using System.Collections.Immutable;
using System.Text;
using Moldau.Protocol;
using Moldau.Protocol.Batches;

namespace Moldau.Broker.Handlers;

/// <summary>
/// Represents a client that reads its subscription or pushes metrics, until the subscriptions change. Its members are called with the lock
/// of <see cref="TelemetryInstanceCache"/>.
/// </summary>
internal sealed class TelemetryInstance
{
    private long lastGetMs = long.MinValue / 2,
        lastPushMs = long.MinValue / 2;

    public TelemetryInstance(Uuid id, IReadOnlyDictionary<string, string> labels, SubscriptionSet subscriptions)
    {
        Id = id;
        Labels = labels;
        Subscriptions = subscriptions;
        (Metrics, IntervalMs) = subscriptions.For(labels);
        SubscriptionId = Checksum(id, Metrics, IntervalMs);
    }

    public Uuid Id { get; }

    /// <summary>Gets the labels of the client.</summary>
    public IReadOnlyDictionary<string, string> Labels { get; }

    /// <summary>Gets the subscriptions that were considered.</summary>
    public SubscriptionSet Subscriptions { get; }

    /// <summary>Gets the prefixes of the metrics that the client should push.</summary>
    public ImmutableArray<string> Metrics { get; }

    /// <summary>Gets how often the client should push.</summary>
    public int IntervalMs { get; }

    /// <summary>
    /// Gets the number by which the client names its subscription. All nodes give the same subscription of a client the same number.
    /// </summary>
    public int SubscriptionId { get; }

    /// <summary>Gets or sets the result of the last request.</summary>
    public ErrorCode LastError { get; set; }

    /// <summary>Gets or sets whether the client has sent its last push.</summary>
    public bool IsTerminating { get; set; }

    /// <summary>Gets or sets the time of the last request.</summary>
    public long LastUsedMs { get; set; }

    /// <summary>Gets or sets the registration that removes the instance when its connection is closed.</summary>
    public CancellationTokenRegistration WhenClosed { get; set; }

    /// <summary>
    /// Returns whether the client may read its subscription. Not before the interval has passed, unless a push has told it to.
    /// </summary>
    public bool MayGet(long nowMs)
    {
        bool isDue = nowMs - Math.Max(lastGetMs, lastPushMs) >= IntervalMs;
        if (isDue)
            lastGetMs = nowMs;
        return isDue || LastError is ErrorCode.UnknownSubscriptionId or ErrorCode.UnsupportedCompressionType;
    }

    /// <summary>
    /// Returns whether the client may push. The first push after it has read its subscription comes earlier, because clients vary their
    /// intervals.
    /// </summary>
    public bool MayPush(long nowMs)
    {
        bool isDue = lastGetMs > lastPushMs || nowMs - lastPushMs >= IntervalMs;
        if (isDue)
            lastPushMs = nowMs;
        return isDue;
    }

    private static int Checksum(Uuid id, ImmutableArray<string> metrics, int intervalMs)
    {
        Span<byte> key = stackalloc byte[Uuid.Size];
        id.Write(key);
        return (int)Crc32C.Append(Crc32C.Compute(Encoding.UTF8.GetBytes($"{string.Join(',', metrics)} {intervalMs}")), key);
    }
}
