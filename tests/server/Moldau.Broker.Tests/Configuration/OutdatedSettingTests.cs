using Moldau.Broker.Configuration;
using Moldau.Metadata;
using Moldau.Storage;

namespace Moldau.Broker.Tests.Configuration;

/// <summary>Tests stored values that an earlier version of Apache Kafka accepted, and that are no longer valid.</summary>
public sealed class OutdatedSettingTests
{
    private const int DefaultSegmentBytes = 1024 * 1024 * 1024;

    private static readonly ConfigResource Topic = ConfigResource.Topic("t");

    private readonly StoredConfigs stored = new();

    /// <summary>Kafka 3.9 accepts segments from 14 bytes on, Kafka 4.0 from 1 MiB on.</summary>
    [Fact]
    public void Topics_that_inherit_a_segment_size_below_the_minimum_are_cleaned_as_before()
    {
        foreach (ConfigResource place in (ConfigResource[])[ConfigResource.ClusterDefault, ConfigResource.Broker(1)])
        {
            AssertCleaned(LogOf((place, "log.segment.bytes", "1000000")), DefaultSegmentBytes);
            AssertCleaned(LogOf((place, "log.segment.bytes", "1000000"), (Topic, "cleanup.policy", "compact,delete")), DefaultSegmentBytes);
        }
    }

    [Fact]
    public void The_next_valid_value_replaces_an_outdated_one() =>
        AssertCleaned(
            LogOf((ConfigResource.Broker(1), "log.segment.bytes", "14"), (ConfigResource.ClusterDefault, "log.segment.bytes", "2000000")),
            2_000_000
        );

    [Theory]
    [InlineData("segment.bytes", "1000000")]
    [InlineData("segment.index.bytes", "3")]
    [InlineData("flush.ms", "-1")]
    [InlineData("compression.type", "brotli")]
    public void An_outdated_value_of_a_topic_that_deletes_nothing_is_ignored(string key, string value) =>
        AssertCleaned(LogOf((Topic, key, value)), DefaultSegmentBytes);

    [Fact]
    public void The_log_names_the_value_and_says_that_it_is_ignored()
    {
        var report = new StoredConfigReport(1, StoredConfigs.Run, stored);
        var (delta, image) = stored.Store((ConfigResource.ClusterDefault, "log.segment.bytes", "1000000"));
        report.MetadataChanged(delta, image);
        Assert.Equal(
            [
                "all brokers: log.segment.bytes has the invalid value '1000000': Value must be at least 1048576. "
                    + "The value is ignored until it is corrected: moldau config set cluster log.segment.bytes=VALUE",
            ],
            stored.Lines
        );
    }

    private static void AssertCleaned(LogConfig log, int segmentBytes)
    {
        Assert.True(log.Delete);
        Assert.Equal((604_800_000, segmentBytes), (log.RetentionMs, log.SegmentBytes));
        Assert.Equal((0, long.MaxValue), (log.MinCompactionLagMs, log.MaxCompactionLagMs));
    }

    private LogConfig LogOf(params (ConfigResource Resource, string Name, string? Value)[] values) =>
        new TopicSettings(new DynamicConfig(NodeOptions.Parse([new("node.id", "1")]), stored)).Of(stored.Store(values).Image, "t").Log;
}
