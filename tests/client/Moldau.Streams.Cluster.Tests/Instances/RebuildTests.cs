using Moldau.Protocol;
using Moldau.Testing;
using static Moldau.Streams.Cluster.Tests.Instances.Scenes;

namespace Moldau.Streams.Cluster.Tests.Instances;

/// <summary>Tests that instances fill new and changed stores from existing data, in virtual time.</summary>
public sealed class RebuildTests
{
    [Fact]
    public Task After_an_input_has_gained_partitions_the_advice_gives_exact_counts_and_a_reset_is_reported() =>
        PlayAsync(partitions: 2, test: async kafka =>
        {
            Machine one = kafka.Counter("one");
            await kafka.SendAsync(Keys(20));
            await one.Start().OutputAsync("out", 20);
            await kafka.Client.Admin.Topics.AddPartitionsAsync("in", 5);
            Mentions(await one.FailsAsync<TopologyException>(), "Stream and Repartition, and call Version(\"counts\", 2)");
            await kafka.WaitAsync(301);
            await kafka.SendAsync(Keys(20));
            one.Build = static app =>
                app.Version("counts", 2).Stream<string, string>("in").Repartition("by-key").GroupByKey().Count("counts");
            await one.RunAsync();
            await kafka.WaitAsync(5);
            foreach (string key in Keys(20))
                Assert.Equal(2, await one.Instance.Query<string, long>("counts").GetValueOrDefaultAsync(key));
            Assert.Empty(one.Status!.Problems);

            await one.StopAsync();
            await StreamsInstance.ResetAsync(kafka.Client, one.Topology());
            Assert.DoesNotContain(await kafka.Client.Admin.Topics.ListAsync(), static topic =>
                topic.Name.StartsWith("app-", StringComparison.Ordinal)
            );
            await kafka.Counter("two").Start().UntilProblemAsync("The topic has gained partitions");
        });

    [Fact]
    public Task A_rebuild_begins_at_the_log_start_and_says_what_retention_has_removed() =>
        PlayAsync(async kafka =>
        {
            await kafka.SendAsync("a", "a", "a");
            Machine one = kafka.Counter("one");
            await one.Start().OutputAsync("out", 3);
            await one.StopAsync();
            await kafka.Client.Admin.Partitions.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [new("in", 0)] = 1 });
            one.Options = EachUpdate with { Consumer = static given => given with { OffsetReset = Client.Consuming.OffsetReset.Latest } };
            one.Build = static app => Counts(app.Version("counts", 2));
            Assert.Equal(["a=1", "a=2"], (await one.Start().OutputAsync("out", 5))[3..]);
            await one.UntilProblemAsync("retention or a truncation");
        });

    [Fact]
    public Task A_store_that_is_being_filled_answers_no_query() =>
        PlayAsync(async kafka =>
        {
            await kafka.SendAsync(Keys(30));
            Machine one = new(kafka, "one", Copies);
            await one.Start().OutputAsync("out", 30);
            await one.StopAsync();
            one.Build = app =>
                app.Stream<string, string>("in")
                    .SelectAsync(
                        async (value, stop) =>
                        {
                            await Task.Delay(TimeSpan.FromSeconds(1), one.Service.Time, stop);
                            return value;
                        }
                    )
                    .ToTable("rows");
            await one.Start().UntilProblemAsync("'rows' is being filled");
            await Assert.ThrowsAsync<StateUnavailableException>(async () =>
                await one.Instance.Query<string, string>("rows").TryGetAsync("k0")
            );
            await one.UntilAsync(() => one.Status!.Problems.Count == 0);
            await kafka.WaitAsync(5);
            Assert.Equal((true, "x"), await one.Instance.Query<string, string>("rows").TryGetAsync("k29"));
        });

    [Fact]
    public Task An_application_that_may_not_create_the_changelog_of_grouped_rows_regroups_without_it() =>
        PlayAsync(async kafka =>
        {
            foreach (string store in new[] { "in", "n", "moldau-checkpoints" })
                await kafka.CreateTopicAsync(
                    $"app-{store}-changelog",
                    1,
                    new Dictionary<string, string> { ["cleanup.policy"] = "compact" }
                );
            await kafka.CreateTopicAsync("app-g-repartition");
            await kafka.SendAsync("a", "b");
            kafka.FailNext(ApiKey.CreateTopics, ErrorCode.TopicAuthorizationFailed);
            Machine one = await new Machine(kafka, "one", static app =>
                app.Table<string, string>("in").GroupBy(static row => row, "g").Count("n")
            ).RunAsync();
            Assert.True(one.HasLogged(622));
            await MoveAsync(kafka, one, "a", expected: 1);

            // The next start may create it, and fills it without adding the rows again.
            await one.StopAsync();
            await MoveAsync(kafka, await one.RunAsync(), "b", expected: 0);
        });

    private static async Task MoveAsync(SimulatedKafka kafka, Machine machine, string key, long expected)
    {
        await kafka.ProduceAsync("in", key, "y");
        await kafka.WaitAsync(5);
        KeyValueView<string, long> counts = machine.Instance.Query<string, long>("n");
        Assert.Equal((expected, 2 - expected), (await counts.GetValueOrDefaultAsync("x"), await counts.GetValueOrDefaultAsync("y")));
    }
}
