namespace Moldau.Protocol.Messages;

/// <summary>Reads and writes <see cref="OwnTags.ElectLeaders.Shorter"/>: for each replica a topic, a partition and a broker.</summary>
public static class ElectionHint
{
    /// <summary>Returns the field.</summary>
    public static UnknownTag Write(IEnumerable<(TopicPartition Partition, int Broker)> shorter)
    {
        using var writer = new WireWriter();
        foreach ((TopicPartition partition, int broker) in shorter)
        {
            writer.WriteString(partition.Topic, compact: true);
            writer.WriteInt32(partition.Partition);
            writer.WriteInt32(broker);
        }

        return OwnTags.ElectLeaders.Shorter.With(writer.ToArray());
    }

    /// <summary>Returns the replicas in a request; null if the field is malformed.</summary>
    public static HashSet<(TopicPartition Partition, int Broker)>? Read(ElectLeadersRequest request)
    {
        HashSet<(TopicPartition, int)> shorter = [];
        try
        {
            var reader = new WireReader(OwnTags.ElectLeaders.Shorter.In(request.UnknownTags) ?? []);
            while (reader.Remaining > 0)
                shorter.Add((new TopicPartition(reader.ReadString(compact: true), reader.ReadInt32()), reader.ReadInt32()));
            return shorter;
        }
        catch (WireFormatException)
        {
            return null;
        }
    }
}
