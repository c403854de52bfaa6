using Moldau.Client.Admin;
using Moldau.Testing.Tests.Simulated;
using static Moldau.Testing.Tests.Tiering.TieredTopic;

namespace Moldau.Testing.Tests.Tiering;

/// <summary>Tests that the tier keeps what retention keeps, and nothing else.</summary>
[Collection(nameof(Simulations))]
public sealed class TierRetentionTests
{
    private const string Enable = "remote.storage.enable",
        DeleteOnDisable = "remote.log.delete.on.disable";

    [Fact]
    public Task With_copying_disabled_a_late_record_does_not_delete_the_tier() =>
        RunAsync(async topic =>
        {
            await topic.SetAsync(("local.retention.bytes", "0"));
            await topic.WriteAsync(25);
            await topic.UntilAsync(async () => await topic.OffsetAsync(EarliestLocal) == 25);
            string[] objects = topic.Objects;
            await topic.SetAsync(("remote.log.copy.disable", "true"), ("local.retention.bytes", "-2"));

            await topic.WriteAtAsync(topic.Kafka.Time.GetUtcNow().AddDays(-8));
            await topic.Kafka.AdvanceAsync(TimeSpan.FromSeconds(10));

            Assert.Equal(objects, topic.Objects);
            Assert.Equal(Enumerable.Range(0, 26), await topic.ReadAsync());
            await topic.SetAsync(("retention.ms", "1000"));
            await topic.UntilAsync(async () => await topic.OffsetAsync(OffsetSpec.Earliest.TimestampMs) == 26 && topic.Objects.Length == 0);
        });

    [Fact]
    public Task KAFKA_20609_A_timestamp_from_the_future_keeps_no_copied_segment_on_the_disk() =>
        RunAsync(async topic =>
        {
            await topic.SetAsync(("local.retention.bytes", "-2"), ("local.retention.ms", "5000"));
            await topic.WriteAtAsync(topic.Kafka.Time.GetUtcNow().AddMinutes(50));
            await topic.WriteAsync(24);
            await topic.Kafka.AdvanceAsync(TimeSpan.FromSeconds(20));
            Assert.Equal(25, await topic.OffsetAsync(EarliestLocal));
            Assert.Equal(Enumerable.Range(0, 25), await topic.ReadAsync());
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Switching_the_tier_off_deletes_it_although_its_keys_are_removed_at_once(bool isKilled) =>
        RunAsync(async topic =>
        {
            await topic.OffloadAsync(25);
            topic.Store.IsDown = true;
            await topic.SetAsync((Enable, "false"), (DeleteOnDisable, "true"));
            await topic.RemoveAsync(Enable, DeleteOnDisable, "local.retention.bytes");
            if (isKilled)
                await RestartAsync(topic);
            topic.Store.IsDown = false;

            await topic.Kafka.AdvanceAsync(TimeSpan.FromSeconds(isKilled ? 70 : 10));

            Assert.Empty(topic.Objects);
            Assert.Equal(Enumerable.Range(20, 5), await topic.ReadAsync());
        });

    [Fact]
    public Task A_topic_that_is_tiered_again_keeps_the_segments_that_were_not_deleted_yet() =>
        RunAsync(async topic =>
        {
            await topic.SetAsync(("local.retention.bytes", "-2"));
            await topic.WriteAsync(35);
            await topic.UntilAsync(async () => await topic.OffsetAsync(LatestTiered) == 29);
            topic.Store.IsDown = true;
            await topic.SetAsync((Enable, "false"), (DeleteOnDisable, "true"));
            await topic.RemoveAsync(Enable, DeleteOnDisable);
            await RestartAsync(topic);
            await topic.Kafka.AdvanceAsync(TimeSpan.FromSeconds(30));

            await topic.SetAsync((Enable, "true"), ("local.retention.bytes", "1"));
            await topic.Kafka.AdvanceAsync(TimeSpan.FromSeconds(70));

            Assert.Equal(30, await topic.OffsetAsync(EarliestLocal));
            Assert.Equal(Enumerable.Range(0, 35), await topic.ReadAsync());
        });

    [Fact]
    public Task A_single_node_that_is_killed_after_the_deletion_of_a_topic_deletes_its_tier() =>
        RunAsync(async topic =>
        {
            await topic.OffloadAsync(25);
            topic.Store.IsDown = true;
            await topic.Kafka.Client.Admin.Topics.DeleteAsync([Name]);
            await RestartAsync(topic);
            await topic.Kafka.AdvanceAsync(TimeSpan.FromSeconds(10));
            Assert.Empty(topic.Objects);
        });

    private static Task RestartAsync(TieredTopic topic)
    {
        topic.Kafka.Kill(1);
        topic.Store.IsDown = false;
        return topic.Kafka.StartNodeAsync(1);
    }
}
