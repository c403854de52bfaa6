using System.Diagnostics.CodeAnalysis;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Client.Groups;

/// <summary>Encodes and decodes the subscriptions and assignments that consumers exchange in the classic group protocol.</summary>
internal static class ConsumerProtocol
{
    public const string Type = "consumer";

    /// <summary>The latest version. Clients with an older one ignore the fields that they do not know.</summary>
    private const short Version = 3;

    public static byte[] WriteSubscription(JoinOffer offer, string assignor, int generation, string? rack)
    {
        var subscription = new ConsumerProtocolSubscription { GenerationId = generation, RackId = rack };
        if (offer.UserData.GetValueOrDefault(assignor) is { Length: > 0 } data)
            subscription.UserData = data;
        foreach (string topic in offer.Topics.Order(StringComparer.Ordinal))
            subscription.Topics.Add(topic);
        foreach (IGrouping<string, TopicPartition> topic in ByTopic(offer.Owned))
        {
            ConsumerProtocolSubscription.TopicPartition entry = subscription.OwnedPartitions.Add();
            entry.Topic = topic.Key;
            foreach (TopicPartition partition in topic)
                entry.Partitions.Add(partition.Partition);
        }

        return Write(subscription);
    }

    /// <summary>Reads a subscription.</summary>
    /// <exception cref="WireFormatException">The bytes are not a subscription.</exception>
    public static ConsumerProtocolSubscription ReadSubscription(byte[] bytes)
    {
        var subscription = new ConsumerProtocolSubscription();
        RecordFraming.ReadConsumerProtocol(bytes, subscription);
        return subscription;
    }

    /// <summary>Returns the topics of a subscription; none if the bytes are not one.</summary>
    public static string[] TopicsOf(byte[] bytes)
    {
        try
        {
            return bytes.Length == 0 ? [] : [.. ReadSubscription(bytes).Topics];
        }
        catch (WireFormatException)
        {
            return [];
        }
    }

    public static byte[] WriteAssignment(MemberAssignment share)
    {
        var assignment = new ConsumerProtocolAssignment();
        if (!share.UserData.IsEmpty)
            assignment.UserData = share.UserData.ToArray();
        foreach (IGrouping<string, TopicPartition> topic in ByTopic(share.Partitions))
        {
            ConsumerProtocolAssignment.TopicPartition entry = assignment.AssignedPartitions.Add();
            entry.Topic = topic.Key;
            foreach (TopicPartition partition in topic)
                entry.Partitions.Add(partition.Partition);
        }

        return Write(assignment);
    }

    /// <summary>Reads an assignment. No bytes mean an empty one. Returns false if the bytes are not an assignment.</summary>
    public static bool TryReadAssignment(byte[] bytes, [NotNullWhen(true)] out MemberAssignment? share)
    {
        share = null;
        if (bytes.Length == 0)
        {
            share = new MemberAssignment([]);
            return true;
        }

        var assignment = new ConsumerProtocolAssignment();
        try
        {
            RecordFraming.ReadConsumerProtocol(bytes, assignment);
        }
        catch (WireFormatException)
        {
            return false;
        }

        List<TopicPartition> partitions =
        [
            .. from topic in assignment.AssignedPartitions
            from partition in topic.Partitions
            select new TopicPartition(topic.Topic, partition),
        ];
        share = new MemberAssignment(partitions, assignment.UserData);
        return true;
    }

    private static IOrderedEnumerable<IGrouping<string, TopicPartition>> ByTopic(IEnumerable<TopicPartition> partitions) =>
        partitions
            .OrderBy(static each => each.Partition)
            .GroupBy(static each => each.Topic)
            .OrderBy(static topic => topic.Key, StringComparer.Ordinal);

    private static byte[] Write(IMessage message)
    {
        using var writer = new WireWriter();
        RecordFraming.WriteVersioned(writer, message, Version);
        return writer.ToArray();
    }
}
