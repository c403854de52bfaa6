using Microsoft.Extensions.Logging;
using Moldau.Broker;
using Moldau.Metadata;
using Moldau.Metadata.Image;
using Moldau.Operations.Diagnosing;

namespace Moldau.Starting;

/// <summary>Reports the values of a started broker that its internal topics do not have, because they were created earlier.</summary>
internal static class InternalTopicReport
{
    public static void Write(BrokerNode node, ILogger logger)
    {
        MetadataImage image = node.Context.Metadata.Image;
        int[] brokers = [.. image.Cluster.Brokers.Keys];
        if (!brokers.Contains(node.Options.NodeId))
            return;
        foreach (TopicImage topic in image.Topics.All.Where(static each => TopicNames.IsInternal(each.Name)))
        {
            var state = new InternalTopicState(
                topic.Name,
                [.. topic.Partitions.Values.Select(static each => (IReadOnlyList<int>)each.Replicas)],
                key => image.Configs.Of(ConfigResource.Topic(topic.Name)).GetValueOrDefault(key)
            );
            foreach (var each in InternalTopicDifference.Of(state, key => node.Options.Values.Given.GetValueOrDefault(key), brokers))
                logger.InternalTopicDiffers(each.Given, each.InForce, $"{each.Remedy.Text} {each.Remedy.Command}".TrimEnd());
        }
    }
}
