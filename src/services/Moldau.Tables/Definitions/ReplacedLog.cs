using System.Text;
using System.Text.Json.Nodes;
using Moldau.DataFiles;
using Moldau.Tables.Lake;

namespace Moldau.Tables.Definitions;

/// <summary>
/// Represents how far a topic of this cluster has the records that it had in a cluster which this one has replaced. A restore that takes
/// over writes it into the status topic, which users do not write.
/// </summary>
/// <param name="ClusterId">The replaced cluster.</param>
/// <param name="TopicId">The topic.</param>
/// <param name="Ends">For each partition, the offset before which both logs are the same.</param>
internal sealed record ReplacedLog(string ClusterId, string TopicId, long[] Ends)
{
    /// <summary>Gets the key of its record, in partition 0.</summary>
    public byte[] Key => KeyOf(ClusterId, TopicId);

    /// <summary>Returns the record for the cluster and the topic that a table was written from; null if there is none.</summary>
    /// <exception cref="Client.KafkaException">The status topic cannot be read.</exception>
    /// <exception cref="InvalidDataException">The record is damaged.</exception>
    public static async Task<ReplacedLog?> FindAsync(TableTopics topics, string clusterId, string topicId, CancellationToken cancellation)
    {
        (byte[] key, byte[]? value) = (KeyOf(clusterId, topicId), null);
        await topics.ReadAsync(
            TableAdmin.StatusTopic,
            [0],
            record =>
            {
                value = record.Key.Span.SequenceEqual(key) ? record.Value.ToArray() : value;
                return default;
            },
            cancellation
        );
        return value is not null && JsonAccess.ParseObject(value)["ends"] is JsonArray ends
            ? new ReplacedLog(clusterId, topicId, [.. ends.Select(static each => each.AsNumber() ?? 0)])
            : null;
    }

    /// <summary>Returns the value of its record.</summary>
    public byte[] ToBytes() => new JsonObject { ["ends"] = Ends.Select(static each => (JsonNode)each).ToJsonArray() }.ToUtf8();

    /// <summary>Returns which records a table of the replaced cluster has that the log lacks; null if the table can continue.</summary>
    public string? FindLack(Checkpoint checkpoint) =>
        (
            from each in checkpoint.Offsets.Index()
            let end = Ends.ElementAtOrDefault(each.Index)
            where each.Item > end
            select $"it has the offsets {end} to {each.Item - 1} of {checkpoint.Topic}-{each.Index}, which were not restored"
        ).FirstOrDefault();

    private static byte[] KeyOf(string clusterId, string topicId) => Encoding.UTF8.GetBytes($"replaced:{clusterId}:{topicId}");
}
