using Moldau.Insight;
using Moldau.Operations.Insight;
using Moldau.Protocol;

namespace Moldau.Operations.Integrity;

/// <summary>Represents the records of a partition that accepting its gaps would give up, and what speaks against that.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Damage">The damaged ranges of its replicas, cut to the chosen offsets.</param>
/// <param name="Silent">The replicas that have not told their damage.</param>
internal sealed record GapPlan(TopicPartition Partition, IReadOnlyList<BrokerDamage> Damage, IReadOnlyList<SilentNode> Silent)
{
    /// <summary>Gets the offsets that are damaged on any replica, as ascending ranges that do not touch each other.</summary>
    public IReadOnlyList<(long From, long To)> Gaps
    {
        get
        {
            List<(long From, long To)> gaps = [];
            foreach (DamageEntry range in Damage.Select(static each => each.Entry).OrderBy(static each => each.From))
            {
                if (gaps is [.., var last] && range.From <= last.To)
                    gaps[^1] = (last.From, Math.Max(last.To, range.To));
                else
                    gaps.Add((range.From, range.To));
            }

            return gaps;
        }
    }

    /// <summary>
    /// Gets a phrase for each reason why an intact copy may still exist. A replica on Apache Kafka is none: the damaged ones have asked it.
    /// </summary>
    public IEnumerable<string> Doubts =>
        Silent
            .Where(static each => each.Cause != SilenceCause.Unsupported)
            .Select(static each => ClusterIntegrity.Explain(each, "Describe"))
            .Concat(
                from each in Damage
                where each.Entry.State != DamageStates.Lost
                let offsets = BrokerDamage.Offsets(each.Entry.From, each.Entry.To)
                select each.Entry.State == DamageStates.Waiting
                    ? $"broker {each.Broker} waits for a copy of {offsets} ({each.Entry.Reason})"
                    : $"broker {each.Broker} is still repairing {offsets}"
            );

    /// <summary>Returns the plan for the offsets of a partition from <paramref name="from"/> to before <paramref name="to"/>.</summary>
    public static GapPlan Of(ClusterIntegrity integrity, TopicPartition partition, IReadOnlyCollection<int> replicas, long from, long to) =>
        new(
            partition,
            [
                .. integrity
                    .Damage.Where(each => each.Partition == partition && each.Entry.IsOpen && replicas.Contains(each.Broker))
                    .Select(each =>
                        each with
                        {
                            Entry = each.Entry with { From = Math.Max(from, each.Entry.From), To = Math.Min(to, each.Entry.To) },
                        }
                    )
                    .Where(static each => each.Entry.From < each.Entry.To),
            ],
            [.. integrity.Silent.Where(each => replicas.Contains(each.Node))]
        );
}
