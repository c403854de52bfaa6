using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Client.Admin;

/// <summary>Builds and reads ListOffsets, for admin clients and for brokers that ask each other.</summary>
internal static class OffsetQuestions
{
    /// <summary>Returns the request of a consumer for one timestamp in partitions, each with its leader epoch or -1.</summary>
    public static ListOffsetsRequest For(long timestamp, params IEnumerable<(TopicPartition Name, int Epoch)> partitions) =>
        For(_ => timestamp, partitions);

    /// <summary>Returns the request of a consumer for a timestamp of each partition.</summary>
    public static ListOffsetsRequest For(Func<TopicPartition, long> timestampOf, IEnumerable<(TopicPartition Name, int Epoch)> partitions)
    {
        var request = new ListOffsetsRequest { ReplicaId = -1 };
        foreach (IGrouping<string, (TopicPartition Name, int Epoch)> ofTopic in partitions.GroupBy(static each => each.Name.Topic))
        {
            ListOffsetsRequest.ListOffsetsTopic topic = request.Topics.Add();
            topic.Name = ofTopic.Key;
            foreach ((TopicPartition name, int epoch) in ofTopic)
                topic.Partitions.Add(
                    new()
                    {
                        PartitionIndex = name.Partition,
                        CurrentLeaderEpoch = epoch,
                        Timestamp = timestampOf(name),
                    }
                );
        }

        return request;
    }

    /// <summary>Returns the offsets of the partitions without an error.</summary>
    public static Dictionary<TopicPartition, long> Found(ListOffsetsResponse response) =>
        (
            from topic in response.Topics
            from partition in topic.Partitions
            where partition.ErrorCode == (short)ErrorCode.None
            select (new TopicPartition(topic.Name, partition.PartitionIndex), partition.Offset)
        ).ToDictionary();
}
