using Moldau.Coordinators.Runtime;
using Moldau.Coordinators.Tests.Groups.Consumer;
using Moldau.Coordinators.Tests.Groups.Share;
using Moldau.Protocol;

namespace Moldau.Coordinators.Tests.Groups;

/// <summary>
/// Tests that what concerns one member or topic costs the same however many others there are. The measure is the memory that it allocates.
/// </summary>
public sealed class GroupWorkTests
{
    [Fact]
    public void A_classic_member_joins_a_mixed_group_without_a_look_at_the_others() =>
        AssertIndependentOfSize(
            (driver, members) =>
            {
                driver.Cluster.SetTopic("in", 1);
                new ConsumerClient(driver, "consumer").Beat();
                var group = new GroupClient(driver, "g");
                for (int i = 0; i < members; i++)
                    group.Join(instance: $"{i}");
                return () => Assert.Equal(0, group.Joined(group.Join(instance: "0")).ErrorCode);
            }
        );

    [Fact]
    public void A_deleted_topic_concerns_only_the_groups_that_have_its_offsets() =>
        AssertIndependentOfSize(
            (driver, groups) =>
            {
                for (int i = 0; i < groups; i++)
                    new GroupClient(driver, $"g{i}").Commit(1, topic: $"t{i}");
                return () =>
                    Assert.Single(driver.Shard.OnClusterChanged(0, new ClusterChange([("t0", Uuid.Zero)], [], false, false))!.Records);
            }
        );

    [Fact]
    public void A_heartbeat_of_a_share_group_does_not_look_at_the_topics_of_other_members() =>
        AssertIndependentOfSize(
            (driver, partitions) =>
            {
                driver.Cluster.SetTopic("wide", partitions, "rack-a", "rack-b");
                driver.Cluster.SetTopic("narrow", 1);
                var group = new ShareClient(driver);
                group.Heartbeat("other", 0, "wide");
                int epoch = 0;
                for (int i = 0; i < 4; i++)
                {
                    driver.Advance(1_000);
                    epoch = group.Heartbeat("a", epoch, "narrow").MemberEpoch;
                }

                return () => Assert.Equal(ErrorCode.None, group.Error("a", epoch));
            }
        );

    [Fact]
    public void A_consumer_with_another_subscription_does_not_have_all_topics_hashed_again() =>
        AssertIndependentOfSize(
            (driver, partitions) =>
            {
                driver.Cluster.SetTopic("in", partitions, "rack-a", "rack-b");
                new ConsumerClient(driver, "first").Beat();
                int joined = 0;
                return () => Assert.Equal(ErrorCode.None, new ConsumerClient(driver, $"m{++joined}") { Topics = [$"t{joined}"] }.Beat());
            }
        );

    // Tables that grow allocate now and then, so that the cheapest of some runs counts.
    private static void AssertIndependentOfSize(Func<ShardDriver, int, Action> prepare)
    {
        long small = Measure(prepare(new ShardDriver(), 50)),
            large = Measure(prepare(new ShardDriver(), 1000));
        Assert.InRange(large, 0, small * 3 / 2);

        static long Measure(Action operation) =>
            Enumerable
                .Range(0, 5)
                .Min(_ =>
                {
                    long before = GC.GetAllocatedBytesForCurrentThread();
                    operation();
                    return GC.GetAllocatedBytesForCurrentThread() - before;
                });
    }
}
