using Moldau.Broker.Node.Monitoring.Lag;
using Moldau.Broker.Partitions;
using Moldau.Broker.Replication;
using Moldau.Broker.Tests.Node;
using Moldau.Client.Admin;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Tests.Metrics;

/// <summary>Tests what a coordinator asks the leaders of other partitions to compute the lag of groups.</summary>
public sealed class LeaderLookupsTests
{
    [Fact]
    public void Groups_that_move_take_turns_and_never_get_the_time_of_a_record_that_they_have_read() =>
        NodeWorld.Run(async world =>
        {
            const int Partitions = 2 * LeaderLookups.RecordTimesPerLeader;
            await world.CreateTopicAsync("t", Partitions);
            await ProduceAsync(world, Partitions, 1000, 2000);
            LeaderLookups lookups = LookupsOf(world);
            HashSet<int> timed = [];
            for (int offset = 0; offset < 2; offset++)
            {
                Following[] found = await FindAsync(world, lookups, offset);
                int[] known = [.. Enumerable.Range(0, Partitions).Where(partition => found[partition].NextRecordMs is not null)];
                Assert.All(known, partition => Assert.Equal(1000 * (offset + 1), found[partition].NextRecordMs));
                timed.UnionWith(known);
            }

            Assert.Equal(Partitions, timed.Count);
            // What is known already costs no question.
            Assert.All(await FindAsync(world, lookups, 1), static found => Assert.Equal(2000, found.NextRecordMs));
            await lookups.CloseAsync();
        });

    [Fact]
    public void The_next_record_is_found_behind_the_markers_of_transactions() =>
        NodeWorld.Run(async world =>
        {
            Uuid id = await world.CreateTopicAsync("t");
            await ProduceAsync(world, 1, 1000);
            for (int i = 0; i < 3; i++)
                await world.AppendMarkerAsync(id);
            LeaderLookups lookups = LookupsOf(world);
            Assert.Equal(new Following(4, LagRule.NoRecord), Assert.Single(await FindAsync(world, lookups, 1)));
            await ProduceAsync(world, 1, 2000);
            Assert.Equal(new Following(5, 2000), Assert.Single(await FindAsync(world, lookups, 1)));
            await lookups.CloseAsync();
        });

    [Fact]
    public void If_the_next_record_was_deleted_the_first_one_that_is_left_counts() =>
        NodeWorld.Run(async world =>
        {
            Uuid id = await world.CreateTopicAsync("t");
            await ProduceAsync(world, 1, 1000, 2000, 3000);
            Assert.True(world.Node.Services.Partitions.TryGet(id, 0, out HostedPartition? partition));
            Assert.Equal(ErrorCode.None, partition.Log.DeleteRecords((Offset)2));
            LeaderLookups lookups = LookupsOf(world);
            Assert.Equal(new Following(3, 3000), Assert.Single(await FindAsync(world, lookups, 0)));
            Assert.Equal(new Following(3, null, Start: 2), Assert.Single(await FindAsync(world, lookups, Place.Uncommitted)));
            await lookups.CloseAsync();
        });

    [Fact]
    public void Append_times_count_and_delete_horizons_do_not()
    {
        foreach (RecordBatchOptions options in (RecordBatchOptions[])[new() { AppendTimeMs = 5000 }, new() { DeleteHorizonMs = 9000 }])
        {
            var search = new RecordSearch();
            search.Begin(0);
            search.Read(Batches.Of(options, options.AppendTimeMs is null ? 5000 : 1000, "a"));
            Assert.Equal(new Following(1, 5000), search.Until(1));
        }
    }

    private static LeaderLookups LookupsOf(NodeWorld world) =>
        new(
            leader => new LeaderConnection(
                leader,
                0,
                new ReplicaFetcherOptions(world.Node.Context.Options),
                () => world.Node.Services.Metadata.Image,
                static () => -1,
                world.World.Driver.Transport,
                world.Scheduler
            ),
            world.Scheduler
        );

    // A group that has come to the same offset in all partitions.
    private static async Task<Following[]> FindAsync(NodeWorld world, LeaderLookups lookups, long offset)
    {
        TopicImage topic = world.Node.Services.Metadata.Image.Topics.Find("t")!;
        Place[] places =
        [
            .. topic.Partitions.Select(partition => new Place(
                "g",
                topic.Id,
                new TopicPartition("t", partition.Key),
                partition.Value,
                offset
            )),
        ];
        Dictionary<Place, Following> found = [];
        await lookups.FindAsync(places, found);
        return [.. places.Select(place => found[place])];
    }

    private static async Task ProduceAsync(NodeWorld world, int partitions, params long[] times)
    {
        RawClient client = await world.ConnectAsync();
        for (int partition = 0; partition < partitions; partition++)
        {
            foreach (long time in times)
            {
                ProduceResponse response = await client.AskAsync(Batches.Produce("t", partition, Batches.Of(time, "a")), 9);
                Assert.Equal(ErrorCode.None, (ErrorCode)response.Responses[0].PartitionResponses[0].ErrorCode);
            }
        }

        await client.CloseAsync();
    }
}
