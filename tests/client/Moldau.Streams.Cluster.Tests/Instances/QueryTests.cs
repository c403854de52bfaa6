using System.Text;
using Moldau.Client.Producing;
using static Moldau.Streams.Cluster.Tests.Instances.Scenes;

namespace Moldau.Streams.Cluster.Tests.Instances;

/// <summary>Tests queries of the state of one instance, in virtual time.</summary>
public sealed class QueryTests
{
    [Fact]
    public Task Keys_of_another_partitioner_are_found_and_reported() => PlayAsync(partitions: 4, test: async kafka =>
        {
            foreach ((int index, string key) in Keys(100).Index())
                await kafka.ProduceAsync(new ProducerRecord("in", Encoding.UTF8.GetBytes(key), "x"u8.ToArray()) { Partition = index % 4 });
            Machine one = kafka.Counter("one").Start();
            await one.OutputAsync("out", 100);
            foreach (string key in Keys(100))
                Assert.Equal((true, 1), await one.Instance.Query<string, long>("counts").TryGetAsync(key));
            Mentions(one.Entries.First(static entry => entry.Id == 611).Text, "murmur2_random");
        });

    [Fact]
    public Task Keys_are_located_by_the_topic_of_their_store_and_the_instances_have_each_partition_once() =>
        PlayAsync(partitions: 2, test: async kafka =>
        {
            await kafka.CreateTopicAsync("wide", 5);
            Machine[] machines = [.. "ab".Select(name => new Machine(kafka, $"{name}", CountsBesideWiderTopic).Start())];
            await machines[0].UntilAsync(() => machines.All(static each => each.Count(TaskRole.Running) >= 2));
            await kafka.SendAsync(Keys(60));
            await machines[0].OutputAsync("out", 60);
            KeyValueView<string, long>[] views = [.. machines.Select(static each => each.Instance.Query<string, long>("counts"))];
            foreach (string key in Keys(60))
                Assert.Equal((true, 1), await views[(await views[0].LocateAsync(key)).IsLocal ? 0 : 1].TryGetAsync(key));
            List<string> all = [];
            foreach (StoreInstance instance in views[0].GetInstances())
            {
                Assert.Equal(instance.IsLocal ? "http://a" : "http://b", instance.Endpoint);
                foreach (int partition in instance.Partitions)
                {
                    await foreach ((string key, _) in views[instance.IsLocal ? 0 : 1].ReadPartitionAsync(partition))
                        all.Add(key);
                    await using var elsewhere = views[instance.IsLocal ? 1 : 0].ReadPartitionAsync(partition).GetAsyncEnumerator();
                    await Assert.ThrowsAsync<StateUnavailableException>(async () => await elsewhere.MoveNextAsync());
                }
            }

            Assert.Equal(Sorted(Keys(60)), Sorted(all));
            Assert.Throws<ArgumentOutOfRangeException>(() => views[0].ReadPartitionAsync(2));

            static void CountsBesideWiderTopic(TopologyBuilder app) =>
                app.Stream<string, string>("in").GroupByKey().Count("counts").ToStream().Merge(app.Stream<string, long>("wide")).To("out");
        });

    [Fact]
    public Task A_range_has_both_of_its_ends_and_any_number_of_pages() =>
        PlayAsync(async kafka =>
        {
            await kafka.SendAsync(Keys(1500));
            Machine one = kafka.Counter("one").Start();
            await one.OutputAsync("out", 1500);
            KeyValueView<string, long> counts = one.Instance.Query<string, long>("counts");
            Assert.Equal(
                Sorted(Keys(1500)).SkipWhile(static key => key != "k10").TakeWhile(static key => key != "k80"),
                await KeysAsync("k10", "k8")
            );
            Assert.Empty(await KeysAsync("k8", "k10"));

            async Task<List<string>> KeysAsync(string from, string to)
            {
                List<string> keys = [];
                await foreach ((string key, _) in counts.ReadLocalRangeAsync(from, to))
                    keys.Add(key);
                return keys;
            }
        });

    [Fact]
    public Task A_topology_of_one_global_table_runs_and_a_bad_row_fails_only_its_own_query() =>
        PlayAsync(async kafka =>
        {
            await kafka.ProduceAsync("in", "bad", "x");
            await kafka.ProduceAsync(new ProducerRecord("in", "good"u8.ToArray(), new byte[] { 0, 0, 0, 7 }));
            Machine one = await new Machine(kafka, "one", static app => app.GlobalTable<string, int>("in", "numbers")).RunAsync();
            KeyValueView<string, int> numbers = one.Instance.Query<string, int>("numbers");
            await Assert.ThrowsAsync<ProcessingException>(async () => await numbers.TryGetAsync("bad"));
            Assert.Equal(7, await numbers.GetValueOrDefaultAsync("good"));
            await one.StopAsync();
            Assert.Equal(StreamsPhase.Stopped, one.Status!.Phase);
        });
}
