using Moldau.Broker.Publishing;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Image;
using Moldau.Runtime;
using Moldau.Security.Quotas;

namespace Moldau.Broker.Quotas;

/// <summary>
/// The quotas of this node's clients, as the metadata log has them. Each node measures its own clients. Thread-safe; the metadata publisher
/// updates the limits.
/// </summary>
internal sealed class QuotaEnforcer : IMetadataObserver
{
    private readonly TimeProvider time;

    public QuotaEnforcer(ConfigValues values, TimeProvider time)
    {
        this.time = time;
        var windows = new QuotaWindows(values.Get(QuotaKeys.QuotaWindowNum), values.Get(QuotaKeys.QuotaWindowSizeSeconds) * 1000L);
        Produce = new RateQuota(windows);
        Fetch = new RateQuota(windows);
        // As in Kafka: a slow request does not silence its client for longer than a window.
        RequestTime = new RateQuota(windows, (int)Math.Min(windows.SizeMs, int.MaxValue));
        long mutationWindowMs = values.Get(QuotaKeys.ControllerQuotaWindowSizeSeconds) * 1000L;
        var mutationWindows = new QuotaWindows(values.Get(QuotaKeys.ControllerQuotaWindowNum), mutationWindowMs);
        Mutations = new MutationQuotaLimiter(mutationWindows, () => NowMs);
    }

    /// <summary>Gets the quota for bytes in Produce requests.</summary>
    public RateQuota Produce { get; }

    /// <summary>Gets the quota for bytes in responses to consumers.</summary>
    public RateQuota Fetch { get; }

    /// <summary>Gets the quota for the time of network threads, in percent of one thread.</summary>
    public RateQuota RequestTime { get; }

    /// <summary>Gets the quota for creating and deleting partitions.</summary>
    public MutationQuotaLimiter Mutations { get; }

    /// <summary>Gets the time in milliseconds of a monotonic clock.</summary>
    public long NowMs => time.MonotonicMs;

    /// <summary>Removes the meters of idle clients.</summary>
    public void Sweep()
    {
        Produce.Sweep(NowMs);
        Fetch.Sweep(NowMs);
        RequestTime.Sweep(NowMs);
        Mutations.Sweep();
    }

    public void MetadataChanged(MetadataDelta delta, MetadataImage image)
    {
        if (!delta.ClientQuotasChanged)
            return;
        Produce.Apply(LimitsOf(image.ClientQuotas, QuotaNames.ProducerByteRate));
        Fetch.Apply(LimitsOf(image.ClientQuotas, QuotaNames.ConsumerByteRate));
        RequestTime.Apply(LimitsOf(image.ClientQuotas, QuotaNames.RequestPercentage));
        Mutations.Apply(LimitsOf(image.ClientQuotas, QuotaNames.ControllerMutationRate));
    }

    private static QuotaLimits LimitsOf(ClientQuotasImage image, string quota) =>
        new(
            from entity in image.Entities
            where entity.Value.ContainsKey(quota)
            select KeyValuePair.Create(
                new QuotaClient(NameIn(entity.Key, QuotaNames.User), NameIn(entity.Key, QuotaNames.ClientId)),
                entity.Value[quota]
            )
        );

    private static string? NameIn(ClientQuotaEntity entity, string type) =>
        entity.Parts.Where(part => part.Key == type).Select(static part => part.Value ?? QuotaLimits.Default).FirstOrDefault();
}
