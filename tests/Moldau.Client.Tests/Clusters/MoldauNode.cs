using Moldau.Testing;

namespace Moldau.Client.Tests.Clusters;

/// <summary>A node of Moldau in this process, on loopback and in memory.</summary>
internal sealed class MoldauNode : ITestCluster
{
    private readonly TestKafka kafka;

    private MoldauNode(TestKafka kafka) => this.kafka = kafka;

    public string Bootstrap => kafka.BootstrapServers;

    public static async Task<MoldauNode> StartAsync() =>
        new(
            await TestKafka.StartAsync(
                new TestKafkaOptions
                {
                    Configuration = new Dictionary<string, string>
                    {
                        ["num.partitions"] = "3",
                        // Tests write records with times of years ago, which the first check of the retention would delete.
                        ["log.initial.task.delay.ms"] = "3600000",
                        // Coordinators that are responsible for some groups only.
                        ["offsets.topic.num.partitions"] = "2",
                        ["transaction.state.log.num.partitions"] = "2",
                        ["share.coordinator.state.topic.num.partitions"] = "2",
                    },
                }
            )
        );

    public ValueTask DisposeAsync() => kafka.DisposeAsync();
}
