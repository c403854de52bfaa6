using Moldau.Broker.Configuration;
using Moldau.Metadata;
using Moldau.Metadata.Configuration;

namespace Moldau.Broker.Tests.Configuration;

/// <summary>Tests values that do less than they say, and keys in the file of a node that belong elsewhere.</summary>
public sealed class LimitedValuesTests
{
    // fetch.min.bytes is two letters away from a key of the node.
    [Theory]
    [InlineData("fetch.min.bytes")]
    [InlineData("max.poll.records")]
    [InlineData("segment.bytes")]
    public void A_key_of_clients_or_topics_does_not_prevent_the_start(string key) =>
        Assert.Contains($"{key}", Assert.Single(Load($"{key}=1").Warnings), StringComparison.Ordinal);

    [Fact]
    public void No_key_of_another_catalog_is_taken_for_a_typing_error()
    {
        foreach (ConfigCatalog catalog in (ConfigCatalog[])[ConfigCatalog.Topic, ConfigCatalog.Group, ConfigCatalog.ClientMetrics])
            Assert.All(catalog.Keys.Where(static key => !ConfigCatalog.Broker.TryGet(key.Name, out _)), static key =>
                Assert.Null(ForeignKeys.LikelyMeant(key.Name, ConfigCatalog.Broker))
            );
    }

    [Theory]
    [InlineData("max.decompressed.message.bytes=134217729", "134217728")]
    [InlineData("max.decompressed.message.bytes=134217728", null)]
    [InlineData("replica.selector.class=com.example.Nearest", "com.example.Nearest")]
    [InlineData("replica.selector.class=org.apache.kafka.common.replica.RackAwareReplicaSelector", null)]
    [InlineData("num.recovery.threads.per.data.dir=4", null)]
    public void A_value_in_the_file_that_does_less_than_it_says_causes_a_warning(string line, string? warning)
    {
        IReadOnlyList<string> warnings = Load(line).Warnings;
        if (warning is null)
            Assert.Empty(warnings);
        else
            Assert.Contains(warning, Assert.Single(warnings), StringComparison.Ordinal);
    }

    [Fact]
    public void A_stored_value_that_does_less_than_it_says_is_logged_once()
    {
        var stored = new StoredConfigs();
        var report = new StoredConfigReport(1, StoredConfigs.Run, stored);
        Show((ConfigResource.Topic("t"), "max.decompressed.message.bytes", "500000000"));
        Assert.Contains("topic t: max.decompressed.message.bytes=500000000", Assert.Single(stored.Lines), StringComparison.Ordinal);
        Show((ConfigResource.ClusterDefault, "num.recovery.threads.per.data.dir", "4"));
        Assert.Contains("num.recovery.threads.per.data.dir=4", stored.Lines[1], StringComparison.Ordinal);
        Show((ConfigResource.Topic("t"), "retention.ms", "1"));
        Assert.Equal(2, stored.Lines.Count);

        void Show(params (ConfigResource, string, string?)[] values)
        {
            var (delta, image) = stored.Store(values);
            report.MetadataChanged(delta, image);
        }
    }

    [Theory]
    [InlineData("num.partitions=1", 250)]
    [InlineData("log.flush.scheduler.interval.ms=50", 50)]
    [InlineData("log.flush.scheduler.interval.ms=3000", 3000)]
    [InlineData("log.flush.scheduler.interval.ms=9223372036854775807", 250)]
    public void The_flush_scheduler_checks_as_often_as_configured(string line, long intervalMs) =>
        Assert.Equal(intervalMs, StorageOptions.AtStart(Load(line).Options).FlushCheckIntervalMs);

    private static NodeConfiguration Load(string line) =>
        NodeConfiguration.Load(
            $"""
            process.roles=broker,controller
            node.id=1
            controller.quorum.bootstrap.servers=localhost:9093
            listeners=PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093
            controller.listener.names=CONTROLLER
            log.dirs=/tmp/kraft-combined-logs
            {line}
            """,
            []
        );
}
