using Moldau.Cli.Fixtures.Diagnosing;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Producing;
using Moldau.Protocol;
using Moldau.Tables;
using Moldau.Testing;

namespace Moldau.Cli.Tests.Services;

/// <summary>Tests that the topics of services have one definition, whatever creates them.</summary>
public sealed class ServiceTopicsTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task They_get_three_replicas_while_a_broker_is_down_and_the_default_is_one()
    {
        await using TestKafka kafka = await TestKafka.StartAsync(
            new TestKafkaOptions
            {
                Nodes = 3,
                SchemaRegistry = true,
                Configuration = new Dictionary<string, string>
                {
                    ["default.replication.factor"] = "1",
                    ["offsets.topic.replication.factor"] = "1",
                    ["min.insync.replicas"] = "1",
                    ["moldau.audit.topic"] = "audit",
                },
            }
        );
        await kafka.CreateTopicAsync("orders");
        await kafka.StopNodeAsync(3);
        await using KafkaClient client = KafkaClient.Create(kafka.BootstrapServers);
        await new TableAdmin(client).CreateAsync(new TableDefinition("orders", "orders", "s3://bucket/orders"), Cancellation);
        using var http = new HttpClient();
        Assert.Equal("[]", await http.GetStringAsync($"{kafka.SchemaRegistryUrl}/subjects", Cancellation));
        // A client that merely asks for a topic creates it too.
        await kafka.ProduceAsync(new ProducerRecord("audit", "x"u8.ToArray()));

        string[] names = [ServiceTopics.Schemas, ServiceTopics.TableDefinitions, ServiceTopics.TableStatus, "audit"];
        await Visit.UntilAsync(async () =>
            (await client.Admin.Topics.DescribeAsync(names, Cancellation)).All(static topic =>
                topic.Partitions is [{ Replicas.Count: 3 }, ..]
            )
        );
    }

    [Fact]
    public async Task The_first_broker_of_a_cluster_that_is_configured_for_three_does_not_get_them_alone()
    {
        await using TestKafka kafka = await TestKafka.StartAsync(
            new TestKafkaOptions { Configuration = new Dictionary<string, string> { ["offsets.topic.replication.factor"] = "3" } }
        );
        IReadOnlyList<TopicCreation> results = await ServiceTopics.CreateAsync(
            kafka.Client.Admin,
            [ServiceTopics.TableDefinitions],
            Cancellation
        );
        Assert.Equal(ErrorCode.InvalidReplicationFactor, Assert.Single(results).Error);
        await Assert.ThrowsAsync<ArgumentException>(() => ServiceTopics.CreateAsync(kafka.Client.Admin, ["orders"], Cancellation));
    }
}
