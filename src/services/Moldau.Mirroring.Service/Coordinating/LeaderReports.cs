using Moldau.Client;

namespace Moldau.Mirroring.Service.Coordinating;

/// <summary>Asks the workers about the partitions that they lead.</summary>
internal static class LeaderReports
{
    private static readonly TimeSpan ReportTime = TimeSpan.FromSeconds(3);

    /// <summary>Returns the partitions of a mirror whose leaders answer in time.</summary>
    public static async Task<Dictionary<PartitionKey, PartitionStatus>> AskAsync(MirrorHost host, string mirror, bool wakes)
    {
        Dictionary<PartitionKey, int> leaders = (
            from topic in host.TopicsOf(mirror)
            from each in topic.Image.Partitions
            select KeyValuePair.Create(new PartitionKey(topic.Id.ToString(), each.Key), each.Value.Leader)
        ).ToDictionary();
        using var limit = new CancellationTokenSource(ReportTime, host.Time);
        Task<NodeAnswer>[] answers =
        [
            .. leaders
                .Values.Where(static id => id >= 0)
                .Distinct()
                .Select(id => new NodeRequest(null, mirror, wakes).SendAsync(host, id, limit.Token)),
        ];
        Dictionary<PartitionKey, PartitionStatus> reports = [];
        foreach (Task<NodeAnswer> answer in answers)
        {
            try
            {
                foreach (
                    PartitionReport report in (await answer).Reports.Where(each =>
                        leaders.GetValueOrDefault(each.Key, -1) == each.Status.Leader
                    )
                )
                    reports[report.Key] = report.Status;
            }
            catch (Exception silent) when (silent is KafkaException or OperationCanceledException)
            {
                // The status names the broker.
            }
        }

        return reports;
    }
}
