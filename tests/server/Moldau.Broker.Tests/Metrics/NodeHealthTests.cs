using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Broker.Configuration;
using Moldau.Broker.Node;
using Moldau.Broker.Node.Monitoring;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Simulation;

namespace Moldau.Broker.Tests.Metrics;

public sealed class NodeHealthTests
{
    [Fact]
    public void A_broker_that_has_caught_up_while_nobody_asked_stays_ready_when_a_replica_falls_behind()
    {
        using var world = new SimulatedWorld(1);
        using var node = new NodeContext(
            NodeOptions.Parse([new("node.id", "1"), new("log.dirs", "/data")]),
            world.Driver.Transport,
            world.Driver.Files,
            world.Driver.Scheduler,
            new NodeLogger(NullLogger.Instance),
            _ => { }
        );
        var health = new NodeHealth(node, isBroker: true, static () => NodeState.Running, static () => []);
        void Publish(params IMessage[] records)
        {
            var delta = new MetadataDelta(node.Metadata.Image);
            foreach (IMessage record in records)
                delta.Replay(record);
            MetadataImage image = delta.Apply(
                new MetadataProvenance(node.Metadata.Image.Provenance.LastContainedOffset + records.Length, 1, 0)
            );
            health.MetadataChanged(delta, image);
            node.Metadata.Publish(image);
        }

        void PublishIsr(params int[] isr) =>
            Publish(
                new PartitionChangeRecord
                {
                    TopicId = new Uuid(1, 1),
                    PartitionId = 0,
                    Isr = [.. isr],
                }
            );

        // In sync, as far as the last run of the broker is concerned.
        Publish(
            new RegisterBrokerRecord
            {
                BrokerId = 1,
                IncarnationId = new Uuid(1, 2),
                Fenced = false,
            },
            new TopicRecord { Name = "t", TopicId = new Uuid(1, 1) },
            new PartitionRecord
            {
                TopicId = new Uuid(1, 1),
                PartitionId = 0,
                Replicas = [1, 2],
                Isr = [1, 2],
                Leader = 2,
                Directories = [Uuid.Zero, Uuid.Zero],
            }
        );
        PublishIsr(2);
        Publish(
            new RegisterBrokerRecord
            {
                BrokerId = 1,
                BrokerEpoch = 1,
                IncarnationId = node.IncarnationId,
                Fenced = false,
            }
        );
        Assert.Equal("1 partition has not caught up with its leader since the start: t-0", Assert.Single(health.Problems()));
        Assert.Equal(health.Problems(), health.Problems(excludesDisks: true));
        PublishIsr(1, 2);
        PublishIsr(2);
        Assert.Empty(health.Problems());
    }
}
