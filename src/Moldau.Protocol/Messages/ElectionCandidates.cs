namespace Moldau.Protocol.Messages;

/// <summary>Reads and writes <see cref="OwnTags.ElectLeaders.Candidates"/>: for each candidate a topic, a partition and a broker.</summary>
public static class ElectionCandidates
{
    /// <summary>Returns the field.</summary>
    public static UnknownTag Write(IEnumerable<(TopicPartition Partition, int Broker)> candidates)
    {
        using var writer = new WireWriter();
        foreach ((TopicPartition partition, int broker) in candidates)
        {
            writer.WriteString(partition.Topic, compact: true);
            writer.WriteInt32(partition.Partition);
            writer.WriteInt32(broker);
        }

        return OwnTags.ElectLeaders.Candidates.With(writer.ToArray());
    }

    /// <summary>Returns the candidates in a request; null if the field is malformed.</summary>
    public static HashSet<(TopicPartition Partition, int Broker)>? Read(ElectLeadersRequest request)
    {
        HashSet<(TopicPartition, int)> candidates = [];
        try
        {
            var reader = new WireReader(OwnTags.ElectLeaders.Candidates.In(request.UnknownTags) ?? []);
            while (reader.Remaining > 0)
                candidates.Add((new TopicPartition(reader.ReadString(compact: true), reader.ReadInt32()), reader.ReadInt32()));
            return candidates;
        }
        catch (WireFormatException)
        {
            return null;
        }
    }
}
