using Moldau.Metadata.Configuration;

namespace Moldau.Metadata.Tests.Configuration;

public sealed class ConfigLayersTests
{
    private static readonly Dictionary<string, string> Nothing = [];

    [Fact]
    public void Stored_values_that_cannot_be_set_dynamically_are_ignored()
    {
        var layers = new ConfigLayers(
            Of(("num.partitions", "3")),
            Of(("num.partitions", "5"), ("log.segment.bytes", "100"), ("listeners", "PLAINTEXT://:1"))
        );
        Assert.Empty(layers.Cluster);
        Assert.Equal(2, layers.Ignored.Count);
        Assert.Equal("log.segment.bytes", Assert.Single(layers.Unreadable).Name);
        Assert.Equal(3, layers.Node().Get(TopicDefaultKeys.NumPartitions));
        Assert.Equal(1 << 30, layers.Topic(Nothing).Get(TopicKeys.SegmentBytes));
    }

    [Fact]
    public void A_stored_limit_that_lets_nobody_connect_is_ignored()
    {
        var layers = new ConfigLayers(Nothing, null, Of(("listener.name.external.max.connections", "0"), ("max.connections", "7")));
        Assert.Equal(["max.connections"], layers.Broker.Keys);
        Assert.Single(layers.Ignored);
    }

    [Fact]
    public void Without_cleaner_threads_in_its_file_a_node_ignores_a_stored_0() =>
        Assert.Equal(1, new ConfigLayers(Nothing, Of(("log.cleaner.threads", "0"))).Node().Get(RetentionKeys.LogCleanerThreads));

    [Theory]
    [InlineData("listener.name.CLIENTS.max.connections", "listener.name.clients.max.connections")]
    [InlineData("listener.name.clients.max.connections", "listener.name.Clients.max.connections")]
    public void A_listener_can_be_named_in_any_letter_case(string inFile, string stored)
    {
        var layers = new ConfigLayers(Of((inFile, "100")), null, Of((stored, "200")));
        Assert.Equal([new("listener.name.clients.max.connections", "200")], layers.Merged());
    }

    [Fact]
    public void An_invalid_topic_value_is_reported_and_the_broker_value_applies()
    {
        var layers = new ConfigLayers(Of(("log.segment.bytes", "2000000")));
        Assert.Equal(2_000_000, layers.Topic(Of(("segment.bytes", "many"))).Get(TopicKeys.SegmentBytes));
        Assert.Equal(
            new("segment.bytes", "many", ConfigSource.Topic, "Not a number of type INT"),
            Assert.Single(layers.Topic(Of(("segment.bytes", "many"))).Unreadable)
        );
        Assert.Equal(2_000_000, layers.Topic(Of(("no.such.key", "1"))).Get(TopicKeys.SegmentBytes));
    }

    [Fact]
    public void Sources_apply_in_order_of_precedence()
    {
        Dictionary<string, string> file = Of(("log.segment.bytes", "1048576")),
            cluster = Of(("log.segment.bytes", "1048577")),
            broker = Of(("log.segment.bytes", "1048578"));
        Dictionary<string, string> own = Of(("segment.bytes", "1048579"));
        Assert.Equal(1_048_576, new ConfigLayers(file).Topic(Nothing).Get(TopicKeys.SegmentBytes));
        Assert.Equal(1_048_577, new ConfigLayers(file, cluster).Topic(Nothing).Get(TopicKeys.SegmentBytes));
        Assert.Equal(1_048_578, new ConfigLayers(file, cluster, broker).Topic(Nothing).Get(TopicKeys.SegmentBytes));
        Assert.Equal(1_048_579, new ConfigLayers(file, cluster, broker).Topic(own).Get(TopicKeys.SegmentBytes));
        Assert.Equal(1_048_578, new ConfigLayers(file, cluster, broker).Node().Get(LogKeys.LogSegmentBytes));
    }

    [Theory]
    [InlineData("log.retention.hours", "2", 7_200_000)]
    [InlineData("log.retention.hours", " 2 ", 7_200_000)]
    [InlineData("log.retention.minutes", "2", 120_000)]
    [InlineData("log.retention.ms", "2", 2)]
    [InlineData("log.retention.hours", "-1", -1)]
    [InlineData("log.retention.ms", "-5", -1)]
    public void Retention_is_converted_to_milliseconds(string name, string text, long expected) =>
        Assert.Equal(expected, new ConfigLayers(Of((name, text))).Topic(Nothing).Get(TopicKeys.RetentionMs));

    [Fact]
    public void Among_synonyms_in_one_source_the_smaller_unit_applies()
    {
        var layers = new ConfigLayers(Of(("log.roll.hours", "1"), ("log.roll.ms", "5"), ("log.roll.jitter.hours", "1")));
        Assert.Equal(5, layers.Topic(Nothing).Get(TopicKeys.SegmentMs));
        Assert.Equal(3_600_000, layers.Topic(Nothing).Get(TopicKeys.SegmentJitterMs));
    }

    [Fact]
    public void A_dynamic_value_replaces_its_synonyms_in_the_file()
    {
        var layers = new ConfigLayers(Of(("log.retention.minutes", "7"), ("node.id", "1")), null, Of(("log.retention.ms", "9")));
        Assert.Equal(["log.retention.ms", "node.id"], layers.Merged().Keys.Order());
        Assert.Equal(9, layers.Topic(Nothing).Get(TopicKeys.RetentionMs));
    }

    [Fact]
    public void The_flush_scheduler_interval_is_a_default_and_not_a_synonym()
    {
        var layers = new ConfigLayers(Of(("log.flush.scheduler.interval.ms", "50")), Of(("log.flush.interval.ms", "20")));
        Assert.Equal(20, layers.Topic(Nothing).Get(TopicKeys.FlushMs));
        Assert.Equal(50, new ConfigLayers(layers.File).Topic(Nothing).Get(TopicKeys.FlushMs));
        Assert.Equal(20, layers.Node().Get(LogKeys.LogFlushIntervalMs));
    }

    [Fact]
    public void A_group_falls_back_to_the_broker_and_to_the_first_of_its_assignors()
    {
        var layers = new ConfigLayers(
            Of(("group.share.session.timeout.ms", "46000"), ("group.streams.assignors", "highly_available,sticky"))
        );
        ConfigValues group = layers.Group(Of(("consumer.session.timeout.ms", "50000")));
        Assert.Equal(50_000, group.Get(GroupConfigKeys.ConsumerSessionTimeoutMs));
        Assert.Equal(46_000, group.Get(GroupConfigKeys.ShareSessionTimeoutMs));
        Assert.Equal("highly_available", group.Get(GroupConfigKeys.StreamsAssignorName));
    }

    private static Dictionary<string, string> Of(params (string Name, string Value)[] pairs) =>
        pairs.ToDictionary(pair => pair.Name, pair => pair.Value);
}
