using Moldau.Broker.Tests.Insight;
using Moldau.Broker.Tests.Node;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Tests.Sharing;

/// <summary>Tests that slow and failing records hold back no others, and wait before their next delivery (KIP-1395).</summary>
public sealed class ReleaseBackoffTests
{
    private const sbyte Release = 2;

    [Fact]
    public void While_one_member_holds_a_record_another_gets_all_behind_it() =>
        Run(
            async (world, topic) =>
            {
                await world.ConfigureAsync(("share.partition.max.record.locks", "100"));
                await world.ProduceAsync("slow");
                ShareMember slow = await ShareMember.ConnectAsync(world, "slow"),
                    fast = await ShareMember.ConnectAsync(world, "fast");
                Assert.Equal("0-0 x1", ShareMember.Acquired(await slow.FetchAsync(topic, 5000)));
                for (int first = 1; first < 1000; first += 50)
                {
                    await world.ProduceAsync([.. Enumerable.Repeat("job", 50)]);
                    Assert.Equal($"{first}-{first + 49} x1", ShareMember.Acquired(await fast.FetchAsync(topic, 100)));
                    Assert.Equal(ErrorCode.None, await fast.AcknowledgeAsync(topic, first, first + 49));
                }

                // The response has the batch of the old record only.
                await slow.AcknowledgeAsync(topic, 0, 0, isFinal: true, type: Release);
                ShareFetchResponse again = await fast.FetchAsync(topic, 5000);
                Assert.Equal("0-0 x2", ShareMember.Acquired(again));
                Assert.Single(Batches.Decode(again.Responses[0].Partitions[0].Records));
            }
        );

    [Fact]
    public void A_waiting_fetch_wakes_when_a_record_is_due_and_a_long_wait_hides_no_shorter_one() =>
        Run(
            async (world, topic) =>
            {
                await world.ProduceAsync("a", "b");
                ShareMember member = await ShareMember.ConnectAsync(world, "one");
                await member.FetchAsync(topic, 5000);
                await world.ConfigureAsync(("share.release.backoff.ms", "20000"));
                await member.AcknowledgeAsync(topic, 0, 0, Release);
                await world.ConfigureAsync(("share.release.backoff.ms", "300"));
                long released = world.Now();
                await member.AcknowledgeAsync(topic, 1, 1, Release);
                Assert.Contains(
                    """moldau_share_waiting_records{group="g",topic="t",partition="0"} 2""",
                    (await world.ReportAsync()).Metrics
                );
                Assert.Equal("1-1 x2", ShareMember.Acquired(await member.FetchAsync(topic, 10_000)));
                Assert.InRange(world.Now() - released, 240, 420);
            }
        );

    [Theory]
    [InlineData(5)]
    [InlineData(-5)]
    public void A_jump_of_the_wall_clock_neither_ends_nor_extends_a_wait(int hours) =>
        Run(
            async (world, topic) =>
            {
                await world.ConfigureAsync(("share.release.backoff.ms", "5000"));
                await world.ProduceAsync("a");
                ShareMember member = await ShareMember.ConnectAsync(world, "one");
                await member.FetchAsync(topic, 5000);
                await member.AcknowledgeAsync(topic, 0, 0, Release);
                world.Machine.MoveClock(TimeSpan.FromHours(hours));
                long jumped = world.Now();
                Assert.Equal("0-0 x2", ShareMember.Acquired(await member.FetchAsync(topic, 10_000)));
                Assert.InRange(world.Now() - jumped, 3900, 6100);
            }
        );

    [Fact]
    public void The_record_of_a_member_that_has_crashed_waits_also_if_no_member_is_left() =>
        Run(
            async (world, topic) =>
            {
                await world.ConfigureAsync(("share.release.backoff.ms", "5000"));
                await world.ProduceAsync("a");
                ShareMember crashing = await ShareMember.ConnectAsync(world, "one");
                await crashing.FetchAsync(topic, 5000);
                long crashed = world.Now();
                await crashing.CloseAsync();
                await world.Scheduler.Delay(TimeSpan.FromSeconds(2));
                ShareMember next = await ShareMember.ConnectAsync(world, "two");
                Assert.Equal("0-0 x2", ShareMember.Acquired(await next.FetchAsync(topic, 10_000)));
                Assert.InRange(world.Now() - crashed, 4000, 6100);
            }
        );

    [Fact]
    public void The_records_that_a_closing_member_has_not_begun_do_not_wait() =>
        Run(
            async (world, topic) =>
            {
                await world.ProduceAsync("a", "b", "c");
                ShareMember closing = await ShareMember.ConnectAsync(world, "one"),
                    next = await ShareMember.ConnectAsync(world, "two");
                await closing.FetchAsync(topic, 5000);
                await closing.AcknowledgeAsync(topic, 0, 0, Release, isFinal: true);
                Assert.Equal("1-2 x2", ShareMember.Acquired(await next.FetchAsync(topic, 300)));
            }
        );

    [Theory]
    [InlineData("share.release.backoff.ms", "900001", "group.share.max.release.backoff.ms, which is 900000")]
    [InlineData("share.release.backoff.max.ms", "900001", "group.share.max.release.backoff.ms, which is 900000")]
    [InlineData("share.release.backoff.max.ms", "999", "share.release.backoff.ms must be less than or equal to")]
    [InlineData("share.release.backoff.mode", "linear", "exponential")]
    public void An_invalid_back_off_is_refused(string key, string value, string reason) =>
        Run(
            async (world, _) =>
            {
                await world.ConfigureAsync(("share.release.backoff.mode", "exponential"));
                var alter = new IncrementalAlterConfigsRequest { Resources = [new() { ResourceType = 32, ResourceName = "g" }] };
                alter.Resources[0].Configs.Add(new() { Name = key, Value = value });
                RawClient client = await world.ConnectAsync();
                Assert.Contains(reason, (await client.AskAsync(alter, 1)).Responses[0].ErrorMessage, StringComparison.Ordinal);
            }
        );

    private static void Run(Func<NodeWorld, Uuid, Task> scenario) =>
        ShareWorld.Run(
            async (world, topic) =>
            {
                await world.ConfigureAsync(("share.release.backoff.mode", "fixed"), ("share.record.lock.duration.ms", "60000"));
                await scenario(world, topic);
            }
        );
}
