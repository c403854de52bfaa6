using System.Text;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Protocol;

namespace Moldau.Client.EntityFrameworkCore.Sending;

/// <summary>Represents the compacted topic with the progress of a relay. Unlike a committed offset, its last record never expires.</summary>
internal sealed class ProgressTopic(KafkaClient client, string relayId)
{
    private static readonly Dictionary<string, string> Configs = new() { ["cleanup.policy"] = "compact", ["segment.bytes"] = "16777216" };

    /// <summary>Gets the name, which is also the first transactional id.</summary>
    public string Name { get; } = NameOf(relayId);

    public static string NameOf(string relayId) => $"outbox-{relayId}";

    public ProducerRecord RecordOf(Progress progress) =>
        new(Name, "progress"u8.ToArray(), Encoding.UTF8.GetBytes(progress.ToString())) { Partition = 0 };

    public async Task CreateIfMissingAsync(CancellationToken cancellation)
    {
        if (await ExistsAsync(cancellation))
            return;
        // Not the brokers' default, which is often one replica.
        ClusterDescription cluster = await client.Admin.Cluster.DescribeAsync(cancellation);
        var topic = new NewTopic(Name, 1, (short)Math.Min(3, cluster.Brokers.Count + cluster.Fenced.Count)) { Configs = Configs };
        TopicCreation created = (await client.Admin.Topics.CreateAsync([topic], cancellation: cancellation))[0];
        if (created.Error != ErrorCode.TopicAlreadyExists)
            created.ThrowIfFailed();
    }

    /// <summary>Returns the last record. With <c>read_committed</c>, waits for the outcome of an open transaction.</summary>
    public async Task<Progress> ReadLastAsync(IsolationLevel isolation, CancellationToken cancellation)
    {
        if (!await ExistsAsync(cancellation))
            return default;
        LogRange log = await LogRange.OfAsync(client, new TopicPartition(Name, 0), cancellation);
        string? last = null;
        // Backwards in growing steps, because markers and aborted records can follow the last committed one.
        for (long end = log.End, length = 16; last is null && end > log.Start; end -= length, length *= 8)
        {
            LogRange range = log with { Start = Math.Max(log.Start, end - length), End = end };
            await range.ReadAsync(client, isolation, record => last = Encoding.UTF8.GetString(record.Value.Span), cancellation);
        }

        return last is null ? default : Progress.Parse(last);
    }

    private async Task<bool> ExistsAsync(CancellationToken cancellation)
    {
        TopicMetadata topic = (await client.Admin.Topics.DescribeAsync([Name], cancellation))[0];
        if (topic.Error == ErrorCode.UnknownTopicOrPartition)
            return false;
        topic.ThrowIfFailed();
        return true;
    }
}
