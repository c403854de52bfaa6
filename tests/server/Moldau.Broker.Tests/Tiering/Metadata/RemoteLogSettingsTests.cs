using Moldau.Broker.Configuration;
using Moldau.Broker.Tiering.Metadata;
using Moldau.Configuration;
using Moldau.Metadata.Configuration;
using Moldau.Protocol;
using Moldau.Tiering;

namespace Moldau.Broker.Tests.Tiering.Metadata;

public sealed class RemoteLogSettingsTests
{
    private const string Prefix = "rlmm.config.remote.log.metadata.";

    [Theory]
    [InlineData("remote.log.metadata.manager.class.name", "com.example.Own")]
    [InlineData($"{Prefix}topic.num.partitions", "0")]
    [InlineData($"{Prefix}topic.retention.ms", "0")]
    public void An_invalid_setting_stops_the_start(string key, string value) =>
        Assert.Equal(key, Assert.Throws<ConfigException>(() => Load($"{key}={value}")).Key);

    [Fact]
    public void Only_the_keys_of_Kafkas_inner_clients_are_reported_as_without_effect()
    {
        NodeConfiguration loaded = Load(
            "remote.log.metadata.manager.listener.name=PLAINTEXT",
            $"{Prefix}common.client.security.protocol=SSL",
            $"{Prefix}topic.min.isr=1"
        );
        Assert.Equal(
            ["remote.log.metadata.manager.listener.name", $"{Prefix}common.client.security.protocol"],
            loaded.Warnings.Where(static line => line.Contains("log.metadata")).Select(static line => line.Split(' ')[0])
        );
    }

    [Fact]
    public void The_prefix_can_be_changed()
    {
        NodeConfiguration loaded = Load("remote.log.metadata.manager.impl.prefix=own.", "own.remote.log.metadata.topic.num.partitions=7");
        Assert.Equal(7, RemoteLogTopicOptions.From(loaded.Options.Values).Partitions);
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(3, 2, "offsets.topic.replication.factor=5", "transaction.state.log.min.isr=3")]
    [InlineData(2, 1, "offsets.topic.replication.factor=2")]
    [InlineData(4, 3, $"{Prefix}topic.replication.factor=4", $"{Prefix}topic.min.isr=3")]
    public void By_default_the_topic_needs_no_more_brokers_than_the_other_internal_topics(int replicas, int inSync, params string[] sets)
    {
        var options = RemoteLogTopicOptions.From(Load(sets).Options.Values);
        Assert.Equal((replicas, inSync), (options.ReplicationFactor, options.MinInSyncReplicas));
    }

    // From a cluster of Apache Kafka 4.3 whose topic has five partitions.
    [Theory]
    [InlineData("T5XGkQrWTdq0PwovYznUYw", 0, 0)]
    [InlineData("_ANRYxFKTvucXo55H0z3Tg", 0, 1)]
    [InlineData("_ANRYxFKTvucXo55H0z3Tg", 1, 3)]
    [InlineData("hpwdWMiYSw-nMRwxEONv8A", 0, 4)]
    [InlineData("hpwdWMiYSw-nMRwxEONv8A", 1, 4)]
    [InlineData("W39XYCnuSPe15bShWgFEkw", 0, 4)]
    [InlineData("OeeYfSqpTPK5rp4HkfgYEA", 0, 4)]
    public void Records_go_to_the_partition_that_Kafka_chooses(string topicId, int partition, int expected) =>
        Assert.Equal(expected, RemoteLogPartitioner.Of(new RemotePartition(Uuid.Parse(topicId), "any", partition), 5));

    private static NodeConfiguration Load(params string[] sets) =>
        NodeConfiguration.Load(null, sets.Append("remote.log.storage.system.enable=true").Select(NodeConfiguration.ParseSet));
}
