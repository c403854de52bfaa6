using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Insight;
using Moldau.Protocol;

namespace Moldau.Operations.Integrity;

/// <summary>Explains that a coordinator does not load its partition past damaged records.</summary>
internal static class BlockedCoordinators
{
    private const string ConsumerOffsets = "__consumer_offsets",
        TransactionState = "__transaction_state",
        ShareGroupState = "__share_group_state",
        RemoteLogMetadata = "__remote_log_metadata";

    /// <summary>Returns what damage in a topic blocks, as a sentence; null unless it is the topic of a coordinator.</summary>
    public static string? EffectIn(string topic) =>
        topic switch
        {
            ConsumerOffsets => Effect("groups", "join, commit or read their offsets"),
            TransactionState => Effect("transactional producers", "begin or end transactions"),
            ShareGroupState => Effect("share groups", "fetch or acknowledge records"),
            _ => null,
        };

    /// <summary>Returns what accepting a gap in a topic costs, as a sentence; null unless the brokers keep their own state in it.</summary>
    public static string? CostIn(string topic) =>
        topic switch
        {
            ConsumerOffsets => "A group whose latest commit is lost continues from its previous one, or by auto.offset.reset.",
            TransactionState => "A transaction whose latest state is lost may be aborted, or stay open until you abort it.",
            ShareGroupState => "Records whose acknowledgement is lost are delivered again.",
            RemoteLogMetadata => "A remote segment whose metadata is lost can no longer be read.",
            _ => null,
        };

    /// <summary>Asks the brokers for damage that keeps a coordinator from loading. Returns it with the remedy; null if none is known.</summary>
    public static async Task<string?> ExplainAsync(IClusterAccess access)
    {
        try
        {
            ClusterDescription cluster = await access.Admin.Cluster.DescribeAsync(access.Cancellation);
            int[] brokers = [.. cluster.Brokers.Select(static each => each.Id)];
            return Explain((await ClusterIntegrity.AskAsync(access, cluster, brokers, null, access.Timeout)).Damage);
        }
        catch (KafkaException)
        {
            // The caller has a failure of its own to report.
            return null;
        }
    }

    private static string Effect(string clients, string work) =>
        $"Its coordinator does not load the partition past the damage. The {clients} that are stored there cannot {work}, "
        + "and get COORDINATOR_LOAD_IN_PROGRESS.";

    private static string? Explain(IEnumerable<BrokerDamage> damage)
    {
        string[] causes =
        [
            .. from each in damage
            where each.Entry is { IsOpen: true, Topic: { } topic } && EffectIn(topic) is not null
            group each by each.Partition!.Value into same
            select Describe(same.Key, [.. same]),
        ];
        return causes.Length == 0 ? null : $"A coordinator does not load its partition past damaged records. {string.Join(". ", causes)}";
    }

    private static string Describe(TopicPartition partition, BrokerDamage[] damage)
    {
        string offsets = string.Join(
            ", ",
            new GapPlan(partition, damage, []).Gaps.Select(static gap => BrokerDamage.Offsets(gap.From, gap.To))
        );
        return Array.Exists(damage, static each => each.Entry.State == DamageStates.Lost)
            ? $"{partition} has no intact copy of {offsets}: put its file back, or run "
                + $"'moldau topic accept-gap {partition.Topic}:{partition.Partition}'"
            : $"{partition} waits for the repair of {offsets}: see 'moldau cluster scrub --status'";
    }
}
