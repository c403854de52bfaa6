using System.Globalization;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Protocol;

namespace Moldau.Mirroring.Service.Coordinating;

/// <summary>Finds the copies that retention shortens once they are writable, such as a backfill that the source keeps by arrival time.</summary>
internal static class ExpiredRecords
{
    private static readonly TimeSpan LookupTime = TimeSpan.FromSeconds(3);

    /// <summary>Returns <see cref="MirrorPlan.Expiring"/>, or adds to <see cref="MirrorPlan.Unknown"/>.</summary>
    public static async Task<IReadOnlyList<string>> FindAsync(MirrorHost host, IEnumerable<PlannedTopic> topics, List<string> unknown)
    {
        Dictionary<TopicPartition, long?> limits = (
            from topic in topics
            let limit = topic.Step is TopicStep.Promote or TopicStep.FailOver ? LimitOf(host, topic.Status.Name) : null
            where limit is not null
            from each in topic.Status.Partitions
            where each.StableEnd > 0
            select KeyValuePair.Create(new TopicPartition(topic.Status.Name, each.Partition), limit)
        ).ToDictionary();
        using var patience = new CancellationTokenSource(LookupTime, host.Time);
        try
        {
            PartitionAdmin admin = host.Here.Admin.Partitions;
            IReadOnlyList<ListedOffset> firsts = await admin.ListOffsetsAsync(
                limits.Keys,
                OffsetSpec.At(DateTimeOffset.UnixEpoch),
                cancellation: patience.Token
            );
            return
            [
                .. firsts
                    .Where(each => each.Offset >= 0 && each.TimestampMs < limits[each.Partition])
                    .Select(static each => each.Partition.Topic)
                    .Distinct(),
            ];
        }
        catch (Exception silent) when (silent is KafkaException or OperationCanceledException)
        {
            unknown.Add("whether retention will delete records: a broker has not answered");
            return [];
        }
    }

    private static long? LimitOf(MirrorHost host, string topic) =>
        host.ConfigsOf(topic) is var configs
        && configs.GetValueOrDefault("cleanup.policy", "").Contains("delete", StringComparison.Ordinal)
        && long.TryParse(configs.GetValueOrDefault("retention.ms"), CultureInfo.InvariantCulture, out long ms)
        && ms >= 0
            ? host.NowMs - ms
            : null;
}
