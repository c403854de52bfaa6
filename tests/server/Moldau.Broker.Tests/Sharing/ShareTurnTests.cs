using Moldau.Broker.Tests.Node;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Tests.Sharing;

/// <summary>Tests from which of its partitions a member gets records.</summary>
public sealed class ShareTurnTests
{
    private const sbyte Release = 2;

    [Theory]
    [InlineData(4, 1, 0)]
    [InlineData(3, 2, 0)]
    [InlineData(2, 1, 2000)]
    public void Partitions_take_turns_whatever_is_sent_between_the_fetches(int partitions, int acknowledgements, int pauseMs) =>
        Run(partitions, async (world, topic, member) =>
        {
            await FillAsync(world, partitions, 100);
            int[] delivered = new int[partitions];
            for (int poll = 0; poll < 3 * partitions; poll++)
            {
                (int partition, long first, long last) = Assert.Single(await FetchAsync(member, topic, partitions, records: 6));
                delivered[partition] += (int)(last - first + 1);
                for (int i = 0, size = 6 / acknowledgements; i < acknowledgements; i++)
                {
                    long from = first + i * size;
                    Assert.Equal(ErrorCode.None, await member.AcknowledgeAsync(topic, from, from + size - 1, partition: partition));
                }

                await world.Scheduler.Delay(TimeSpan.FromMilliseconds(pauseMs));
            }

            Assert.All(delivered, static records => Assert.Equal(18, records));
        });

    [Fact]
    public void A_partition_that_gets_only_what_another_has_left_comes_first_next() => Run(2, async (world, topic, member) =>
        {
            await world.ProduceAsync(1, Batches.Of(world.Now(), [.. Enumerable.Repeat("v", 100)]));
            long ofSecond = 0;
            for (int poll = 0; poll < 6; poll++)
            {
                await world.ProduceAsync([.. Enumerable.Repeat("v", 9)]);
                var acquired = await FetchAsync(member, topic, 2, records: 10);
                ofSecond += acquired.Where(static each => each.Partition == 1).Sum(static each => each.Last - each.First + 1);
            }

            Assert.InRange(ofSecond, 30, 33);
        });

    [Fact]
    public void A_member_that_begins_a_session_for_each_fetch_gets_all_partitions() => Run(4, async (world, topic, member) =>
        {
            await FillAsync(world, 4, 100);
            HashSet<int> served = [];
            for (int poll = 0; poll < 20; poll++)
            {
                (int partition, long first, long last) = Assert.Single(await FetchAsync(member, topic, 4, records: 1));
                served.Add(partition);
                Assert.Equal(ErrorCode.None, await member.AcknowledgeAsync(topic, first, last, isFinal: true, partition: partition));
            }

            Assert.Equal(4, served.Count);
        });

    [Theory]
    [InlineData(2, 0)]
    [InlineData(3, 1)]
    [InlineData(5, 2)]
    public void A_record_on_its_last_delivery_comes_without_records_of_other_partitions(int limit, int poisoned) =>
        Run(3, async (world, topic, member) =>
        {
            await world.ConfigureAsync(("share.delivery.count.limit", $"{limit}"));
            await world.ProduceAsync(poisoned, Batches.Of(world.Now(), "poison"));
            for (int delivery = 1; delivery < limit; delivery++)
            {
                Assert.Single(await FetchAsync(member, topic, 3));
                Assert.Equal(ErrorCode.None, await member.AcknowledgeAsync(topic, 0, 0, Release, partition: poisoned));
            }

            // It is passed over while other partitions come first, and ends the fetch when its own does.
            for (int poll = 0; poll < 3; poll++)
            {
                foreach (int other in Enumerable.Range(0, 3).Except([poisoned]))
                    await world.ProduceAsync(other, Batches.Of(world.Now(), "good"));
                var acquired = await FetchAsync(member, topic, 3);
                if (!acquired.Exists(each => each.Partition == poisoned))
                    continue;
                Assert.Single(acquired);
                return;
            }

            Assert.Fail("the record was not delivered for the last time");
        });

    private static async Task FillAsync(NodeWorld world, int partitions, int records)
    {
        for (int partition = 0; partition < partitions; partition++)
            await world.ProduceAsync(partition, Batches.Of(world.Now(), [.. Enumerable.Repeat("v", records)]));
    }

    private static async Task<List<(int Partition, long First, long Last)>> FetchAsync(
        ShareMember member,
        Uuid topic,
        int partitions,
        int records = 100
    )
    {
        ShareFetchResponse response = await member.FetchAsync(topic, 5000, records, isExact: true, partitions: partitions);
        return
        [
            .. from partition in response.Responses.SelectMany(static each => each.Partitions)
            from acquired in partition.AcquiredRecords
            select (partition.PartitionIndex, acquired.FirstOffset, acquired.LastOffset),
        ];
    }

    private static void Run(int partitions, Func<NodeWorld, Uuid, ShareMember, Task> scenario) =>
        NodeWorld.Run(
            async world =>
            {
                Uuid topic = await world.CreateTopicAsync("t", partitions);
                await world.ConfigureAsync(("share.record.lock.duration.ms", "60000"));
                await ShareMember.InitializeAsync(world, topic, partitions: partitions);
                // Keeps all partitions loaded.
                ShareMember idle = await ShareMember.ConnectAsync(world, "idle");
                await idle.FetchAsync(topic, 100, partitions: partitions);
                await scenario(world, topic, await ShareMember.ConnectAsync(world, "one"));
            },
            [.. ShareWorld.NodeSettings]
        );
}
