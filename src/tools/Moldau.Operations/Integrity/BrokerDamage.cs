using Moldau.Insight;
using Moldau.Protocol;

namespace Moldau.Operations.Integrity;

/// <summary>Represents damage with the broker that has reported it.</summary>
internal sealed record BrokerDamage(int Broker, DamageEntry Entry)
{
    /// <summary>Gets the partition; null unless the file is a segment.</summary>
    public TopicPartition? Partition => Entry.Topic is { } topic ? new TopicPartition(topic, Entry.Partition) : null;

    /// <summary>Gets the file and, if records are affected, their offsets: <c>/data/orders-0/…0.log, offsets 10 to 19</c>.</summary>
    public string Place =>
        (Entry.IsInTier ? $"the object {Entry.Path}" : Entry.Path) + (Entry.To > Entry.From ? $", {Offsets(Entry.From, Entry.To)}" : "");

    /// <summary>Returns the damage in the report of a broker; none without a report.</summary>
    public static IEnumerable<BrokerDamage> Of(int broker, IntegrityReport? report) =>
        (report?.Damage ?? []).Select(entry => new BrokerDamage(broker, entry));

    /// <summary>Returns the offsets from <paramref name="from"/> to before <paramref name="to"/> in words.</summary>
    public static string Offsets(long from, long to) => to - from == 1 ? $"offset {from}" : $"offsets {from} to {to - 1}";
}
