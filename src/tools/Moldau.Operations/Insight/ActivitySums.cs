using Moldau.Insight;

namespace Moldau.Operations.Insight;

/// <summary>Sums up what several brokers report about the same clients and partitions.</summary>
internal static class ActivitySums
{
    public static IReadOnlyList<ClientActivity> OfClients(IEnumerable<ClientActivity> clients) =>
        [
            .. clients
                .GroupBy(static client => client.Identity)
                .Select(static same => Sum([.. same]))
                .OrderBy(static client => client.Identity.User, StringComparer.Ordinal)
                .ThenBy(static client => client.Identity.ClientId, StringComparer.Ordinal)
                .ThenBy(static client => client.Identity.Address, StringComparer.Ordinal),
        ];

    public static IReadOnlyList<PartitionActivity> OfPartitions(IEnumerable<PartitionActivity> partitions) =>
        [
            .. partitions
                .GroupBy(static each => (each.Topic, each.Partition))
                .Select(static same => new PartitionActivity(same.Key.Topic, same.Key.Partition)
                {
                    Leader = same.Max(static each => each.Leader),
                    Records = Sum(same.Select(static each => each.Records)),
                    PerSecond = Sum(same.Select(static each => each.PerSecond)),
                })
                .OrderBy(static each => each.Topic, StringComparer.Ordinal)
                .ThenBy(static each => each.Partition),
        ];

    /// <summary>Returns the sum of flows, such as those of the partitions of a topic.</summary>
    public static RecordFlow Sum(IEnumerable<RecordFlow> flows) =>
        flows.Aggregate(default(RecordFlow), static (sum, each) => sum.Plus(each));

    private static RequestFlow Sum(IEnumerable<RequestFlow> flows) =>
        flows.Aggregate(default(RequestFlow), static (sum, each) => sum.Plus(each));

    private static ClientActivity Sum(ClientActivity[] same) =>
        new(same[0].Identity)
        {
            Nodes = [.. same.SelectMany(static each => each.Nodes).Order()],
            IsNode = same.Any(static each => each.IsNode),
            Rack = same.Select(static each => each.Rack).Max(StringComparer.Ordinal),
            Connections = same.Sum(static each => each.Connections),
            FirstMs = same.Min(static each => each.FirstMs),
            LastMs = same.Max(static each => each.LastMs),
            Requests = Sum(same.Select(static each => each.Requests)),
            RequestsPerSecond = Sum(same.Select(static each => each.RequestsPerSecond)),
            Records = Sum(same.Select(static each => each.Records)),
            RecordsPerSecond = Sum(same.Select(static each => each.RecordsPerSecond)),
            Apis = Sum(same.SelectMany(static each => each.Apis)),
            Topics = Sum(same.SelectMany(static each => each.Topics)),
            Compression = [.. same.SelectMany(static each => each.Compression).Distinct()],
            TransactionalIds = [.. same.SelectMany(static each => each.TransactionalIds).Distinct()],
            Groups = [.. same.SelectMany(static each => each.Groups).Distinct()],
            Acks = [.. same.SelectMany(static each => each.Acks).Distinct()],
            Misdated = [.. MisdatedRecords.Sum(same.SelectMany(static each => each.Misdated))],
            Errors = Sum(same.SelectMany(static each => each.Errors)),
            Refusals = Sum(same.SelectMany(static each => each.Refusals)),
            Throttles = Sum(same.SelectMany(static each => each.Throttles)),
        };

    private static ApiActivity[] Sum(IEnumerable<ApiActivity> apis) =>
        [
            .. apis.GroupBy(static api => api.Api)
                .Select(static same => new ApiActivity(
                    same.Key,
                    same.Sum(static api => api.Requests),
                    same.Sum(static api => api.PerSecond)
                ))
                .OrderByDescending(static api => (api.PerSecond, api.Requests)),
        ];

    private static TopicActivity[] Sum(IEnumerable<TopicActivity> topics) =>
        [
            .. topics
                .GroupBy(static topic => topic.Topic)
                .Select(static same => new TopicActivity(
                    same.Key,
                    Sum(same.Select(static topic => topic.Records)),
                    Sum(same.Select(static topic => topic.PerSecond))
                ))
                .OrderByDescending(static topic =>
                    (topic.PerSecond.BytesIn + topic.PerSecond.BytesOut, topic.Records.BytesIn + topic.Records.BytesOut)
                ),
        ];

    private static ClientError[] Sum(IEnumerable<ClientError> errors) =>
        [
            .. errors
                .OrderByDescending(static error => error.LastMs)
                .GroupBy(static error => (error.Api, error.Error))
                .Select(static same => same.First() with { Count = same.Sum(static error => error.Count) }),
        ];

    private static RecordRefusal[] Sum(IEnumerable<RecordRefusal> refusals) =>
        [
            .. refusals
                .OrderByDescending(static refusal => refusal.LastMs)
                .GroupBy(static refusal => (refusal.Topic, refusal.Error))
                .Select(static same => same.First() with { Records = same.Sum(static refusal => refusal.Records) }),
        ];

    private static Throttling[] Sum(IEnumerable<Throttling> throttles) =>
        [
            .. throttles
                .OrderByDescending(static each => each.LastMs)
                .GroupBy(static each => each.Quota)
                .Select(static same =>
                    same.First() with
                    {
                        Count = same.Sum(static each => each.Count),
                        TotalMs = same.Sum(static each => each.TotalMs),
                    }
                ),
        ];
}
