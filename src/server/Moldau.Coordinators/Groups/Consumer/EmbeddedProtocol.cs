using Moldau.Coordinators.Runtime;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Groups.Consumer;

/// <summary>Reads and writes the subscriptions and assignments of consumers with the classic protocol.</summary>
internal static class EmbeddedProtocol
{
    /// <summary>Reads a subscription; null if the bytes are none.</summary>
    public static ConsumerProtocolSubscription? ReadSubscription(byte[] bytes)
    {
        var subscription = new ConsumerProtocolSubscription();
        return VersionOf(bytes, subscription) is null ? null : subscription;
    }

    /// <summary>Returns whether an assignment has data of a custom assignor, which a consumer group cannot keep.</summary>
    public static bool HasUserData(byte[] bytes)
    {
        var assignment = new ConsumerProtocolAssignment();
        return bytes.Length > 0 && VersionOf(bytes, assignment) is not null && assignment.UserData is { Length: > 0 };
    }

    /// <summary>Returns whether an assignment lacks partitions that the member said it has (KIP-429); false if the bytes are not readable.</summary>
    public static bool TakesPartitions(byte[] bytes, byte[] subscription)
    {
        var assignment = new ConsumerProtocolAssignment();
        if (ReadSubscription(subscription) is not { } member || (bytes.Length > 0 && VersionOf(bytes, assignment) is null))
            return false;
        HashSet<(string, int)> kept =
        [
            .. assignment.AssignedPartitions.SelectMany(
                static topic => topic.Partitions,
                static (topic, partition) => (topic.Topic, partition)
            ),
        ];
        return member.OwnedPartitions.Any(topic => topic.Partitions.Any(partition => !kept.Contains((topic.Topic, partition))));
    }

    /// <summary>Returns the partitions of an assignment whose topics exist; null if the bytes are no assignment.</summary>
    public static IReadOnlyList<TopicIdPartition>? ReadAssignment(byte[] bytes, IClusterView cluster)
    {
        var assignment = new ConsumerProtocolAssignment();
        if (bytes.Length > 0 && VersionOf(bytes, assignment) is null)
            return null;
        return
        [
            .. from topic in assignment.AssignedPartitions
            let id = cluster.Find(topic.Topic)?.Id
            where id is not null
            from partition in topic.Partitions
            select new TopicIdPartition(id.Value, partition),
        ];
    }

    /// <summary>Returns an assignment in the version of a member's subscription.</summary>
    public static byte[] WriteAssignment(IEnumerable<TopicIdPartition> partitions, byte[] subscription, IClusterView cluster)
    {
        var assignment = new ConsumerProtocolAssignment();
        foreach (var topic in partitions.GroupBy(static partition => partition.TopicId).OrderBy(static topic => topic.Key))
        {
            if (cluster.Find(topic.Key) is not { } existing)
                continue;
            ConsumerProtocolAssignment.TopicPartition written = assignment.AssignedPartitions.Add();
            written.Topic = existing.Name;
            written.Partitions.AddRange(topic.Select(static partition => partition.Partition).Order());
        }

        short version = VersionOf(subscription, new ConsumerProtocolSubscription()) ?? 0;
        using var writer = new WireWriter();
        RecordFraming.WriteVersioned(writer, assignment, Math.Min(version, ((IMessage)assignment).Schema.Versions.Highest));
        return writer.ToArray();
    }

    private static short? VersionOf(byte[] bytes, IMessage message)
    {
        try
        {
            return RecordFraming.ReadConsumerProtocol(bytes, message);
        }
        catch (WireFormatException)
        {
            return null;
        }
    }
}
