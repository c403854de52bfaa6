using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Client.Admin;

/// <summary>
/// Finds the replicas with which an unclean election would lose more than with another, as KIP-966 ranks them: by the epoch of the last
/// record, then by the log end offset. The controller does not know the logs.
/// </summary>
internal sealed class ShorterReplicas(AdminRequests requests, TopicAdmin topics)
{
    /// <summary>Judges the online replicas of the partitions without a leader.</summary>
    /// <param name="partitions">The partitions; null for all.</param>
    /// <param name="savedEnds">How far a backup would fill an empty replica of each partition.</param>
    /// <param name="cancellation">Stops waiting.</param>
    /// <returns>The shorter replicas, and for each partition the brokers that have not told their ends, such as Apache Kafka's.</returns>
    public async Task<(List<(TopicPartition Partition, int Broker)> Shorter, ILookup<TopicPartition, int> Silent)> FindAsync(
        IReadOnlyCollection<TopicPartition>? partitions,
        ILookup<TopicPartition, long>? savedEnds,
        CancellationToken cancellation
    )
    {
        HashSet<TopicPartition>? wanted = partitions?.ToHashSet();
        (TopicPartition Partition, int Broker)[] hosted =
        [
            .. from topic in await topics.ListAsync(cancellation)
            from each in topic.Partitions
            let name = new TopicPartition(topic.Name, each.Number)
            let online = each.Replicas.Except(each.Offline).ToList()
            where each.LeaderId < 0 && online.Count > 1 && wanted?.Contains(name) != false
            from broker in online
            select (name, broker),
        ];
        Replica[][] answers = await Task.WhenAll(
            hosted
                .GroupBy(static each => each.Broker, static each => each.Partition)
                .Select(each => AskAsync(each.Key, [.. each], cancellation))
        );
        Replica[] told = [.. answers.SelectMany(static each => each)];
        return (
            [.. Among(told, savedEnds)],
            hosted
                .Except(told.Select(static each => (each.Partition, each.Broker)))
                .ToLookup(static each => each.Partition, static each => each.Broker)
        );
    }

    /// <summary>Returns those among the replicas that have told their ends.</summary>
    public static IEnumerable<(TopicPartition Partition, int Broker)> Among(
        IEnumerable<Replica> told,
        ILookup<TopicPartition, long>? savedEnds
    ) =>
        from replicas in told.GroupBy(static each => each.Partition)
        let longest = replicas.Max(static each => each.End)
        let isSavedFurther = savedEnds?[replicas.Key].Any(end => end > longest.Offset) == true
        from replica in replicas
        where replica.End != longest && !(replica.End.Offset == 0 && isSavedFurther)
        select (replica.Partition, replica.Broker);

    private async Task<Replica[]> AskAsync(int broker, TopicPartition[] partitions, CancellationToken cancellation)
    {
        try
        {
            return
            [
                .. from topic in (await OffsetLookup.AskLogEndsAsync(requests, broker, partitions, cancellation)).Topics
                from each in topic.Partitions
                let epoch = each.LastEpoch
                where epoch >= 0 || (epoch is not null && each.Offset == 0)
                select new Replica(new TopicPartition(topic.Name, each.PartitionIndex), broker, (epoch!.Value, each.Offset)),
            ];
        }
        catch (KafkaException)
        {
            // It may have gone down. The election must not depend on it.
            return [];
        }
    }

    /// <summary>Represents the end of a replica's log.</summary>
    public sealed record Replica(TopicPartition Partition, int Broker, (int Epoch, long Offset) End);
}
