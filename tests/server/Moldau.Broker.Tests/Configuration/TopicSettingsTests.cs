using Moldau.Broker.Configuration;
using Moldau.Metadata;
using Moldau.Storage;

namespace Moldau.Broker.Tests.Configuration;

/// <summary>
/// Tests that stored topic configurations are read as in Kafka, and that an invalid value never causes the deletion of records.
/// </summary>
public sealed class TopicSettingsTests
{
    private static readonly ConfigResource Topic = ConfigResource.Topic("t");

    [Theory]
    [InlineData("compact,compact", true, false)]
    [InlineData(" compact , compact ", true, false)]
    [InlineData("compact,delete,compact", true, true)]
    [InlineData("delete\t", false, true)]
    [InlineData("", false, false)]
    public void A_cleanup_policy_is_read_as_Kafka_reads_it(string stored, bool compact, bool delete)
    {
        LogConfig log = LogOf((Topic, "cleanup.policy", stored));
        Assert.Equal((compact, delete), (log.Compact, log.Delete));
        Assert.Equal(604_800_000, log.RetentionMs);
        Assert.Equal(0, log.MinCompactionLagMs);
    }

    [Theory]
    [InlineData("cleanup.policy", "compact,archive")]
    [InlineData("cleanup.policy", "compact,,delete")]
    [InlineData("retention.ms", "7d")]
    [InlineData("retention.ms", "-2")]
    [InlineData("retention.bytes", "1e9")]
    [InlineData("min.cleanable.dirty.ratio", "2")]
    public void A_topic_with_an_invalid_value_for_deletion_is_neither_deleted_nor_compacted(string key, string stored)
    {
        AssertKeepsAll(LogOf((Topic, key, stored)));
        AssertKeepsAll(LogOf((Topic, "cleanup.policy", "compact,delete"), (Topic, key, stored)));
    }

    [Theory]
    [InlineData("log.retention.ms", "a week")]
    [InlineData("log.cleanup.policy", "compact,archive")]
    public void An_invalid_broker_default_disables_deletion_only_for_topics_that_inherit_it(string key, string stored)
    {
        AssertKeepsAll(LogOf((ConfigResource.ClusterDefault, key, stored)));
        AssertKeepsAll(LogOf((ConfigResource.Broker(1), key, stored)));
        LogConfig own = LogOf(
            (ConfigResource.ClusterDefault, key, stored),
            (Topic, "retention.ms", "1000"),
            (Topic, "cleanup.policy", "delete")
        );
        Assert.Equal((true, 1000, 0), (own.Delete, own.RetentionMs, own.MinCompactionLagMs));
    }

    [Fact]
    public void A_corrected_value_applies_at_once()
    {
        var stored = new StoredConfigs();
        var settings = new TopicSettings(new DynamicConfig(NodeOptions.Parse([new("node.id", "1")]), stored));
        AssertKeepsAll(settings.Of(stored.Store((Topic, "retention.ms", "7d")).Image, "t").Log);
        Assert.Equal(
            (true, 5),
            (settings.Of(stored.Store((Topic, "retention.ms", "5")).Image, "t").Log is var log && log.Delete, log.RetentionMs)
        );
    }

    [Fact]
    public void The_partitions_of_a_topic_share_its_settings()
    {
        var stored = new StoredConfigs();
        var settings = new TopicSettings(new DynamicConfig(NodeOptions.Parse([new("node.id", "1")]), stored));
        var image = stored.Store((Topic, "retention.ms", "5")).Image;
        Assert.Same(settings.Of(image, "t").Log, settings.Of(image, "t").Log);
        Assert.NotEqual(5, settings.Of(image, "other").Log.RetentionMs);
    }

    private static void AssertKeepsAll(LogConfig log)
    {
        Assert.False(log.Delete);
        Assert.Equal((long.MaxValue, long.MaxValue), (log.MinCompactionLagMs, log.MaxCompactionLagMs));
    }

    private static LogConfig LogOf(params (ConfigResource Resource, string Name, string? Value)[] values)
    {
        var stored = new StoredConfigs();
        return new TopicSettings(new DynamicConfig(NodeOptions.Parse([new("node.id", "1")]), stored))
            .Of(stored.Store(values).Image, "t")
            .Log;
    }
}
