using Moldau.Broker.Configuration;
using Moldau.Broker.Partitions;
using Moldau.Insight;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Demoting;
using Moldau.Metadata.Image;
using Moldau.Protocol;

namespace Moldau.Broker.Node.Monitoring;

/// <summary>Creates the <see cref="SurveyReport"/> of a node. Thread-safe.</summary>
internal sealed class PartitionSurvey(NodeContext node, PartitionTable hosted)
{
    /// <summary>How recently a demoted replica must have had all records. A graceful shutdown waits 2.5 s for it to rejoin the ISR.</summary>
    private const long KeepsUpMs = 2000;

    /// <summary>Returns the report, without what depends on its reader.</summary>
    public SurveyReport Report() =>
        new()
        {
            Balances = node.DynamicConfig.Current.Values.Get(MoldauKeys.AutoBalanceEnable),
            Needed =
            [
                .. from need in Needs(node.Metadata.Image)
                group need.Partition by (need.Broker, need.Lagging) into same
                select new NeededBroker(same.Key.Broker, same.Count(), $"{same.First()}", same.Key.Lagging),
            ],
        };

    // What no waiting can change is not a need, such as that of a partition with a single replica.
    private IEnumerable<(int Broker, TopicPartition Partition, int? Lagging)> Needs(MetadataImage image)
    {
        var settings = new TopicSettings(node.DynamicConfig);
        DemotionSet demotions = DemotionSet.Empty.Update(image);
        foreach (TopicImage topic in image.Topics.All)
        {
            foreach ((int number, PartitionRegistration partition) in topic.Partitions)
            {
                if (partition.Isr.Length >= partition.Replicas.Length)
                    continue;
                var name = new TopicPartition(topic.Name, number);
                int enough = Math.Min(settings.Of(image, topic.Name).MinInSyncReplicas + 1, partition.Replicas.Length);
                int[] demoted =
                [
                    .. partition.Replicas.Except(partition.Isr).Where(id => demotions.Covers(partition, id) && image.Cluster.IsActive(id)),
                ];
                int[] lagging =
                    partition.Leader == node.Options.NodeId
                        ? [.. demoted.Where(id => hosted.Of(name)?.KeepsUp(id, KeepsUpMs) != true)]
                        : [];
                int hoped = partition.Isr.Length + demoted.Length;
                if (hoped - lagging.Length >= enough)
                    continue;
                foreach (int broker in partition.Isr)
                    yield return (broker, name, hoped >= enough ? lagging[0] : null);
            }
        }
    }
}
