using Moldau.Client.Producing;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Messages;
using Moldau.Simulation.Tests.Mirrors;

namespace Moldau.Mirroring.Tests;

[Trait("category", "full")]
public sealed class PointTests
{
    [Fact]
    public void Offsets_and_trims_of_a_job_wait_for_its_output_also_through_a_promotion_that_fails() =>
        TwoSites.Run(
            static async sites =>
            {
                DateTimeOffset before = await LagAsync(sites);
                await sites.Source.TrimAsync("in", 0, 3);
                Assert.False((await sites.OrderAsync(new MirrorOrder(MirrorAction.Promote, []), seconds: 5)).IsDecided);
                sites.Source.Hosts[0].Kill();
                sites.Here.Hosts[0].Kill();
                await sites.Here.StartAsync();

                MirrorPlan plan = await sites.OrderAsync(MirrorAction.FailOver);

                Assert.InRange(plan.Point!.At!.Value, before.AddSeconds(-5), before);
                Assert.Equal(1, await sites.Here.CommittedAsync("job", "in"));
                Assert.Equal(["0:a", "1:b", "2:c"], await sites.Here.ReadAsync("in"));
            },
            emulated: Lacks.Nothing
        );

    [Fact]
    public void A_partition_holds_the_point_visibly_until_it_is_excluded() =>
        TwoSites.Run(
            static async sites =>
            {
                await LagAsync(sites);
                MirrorPlan plan = await sites.PlanAsync(new MirrorOrder(MirrorAction.FailOver, []));
                Assert.Equal([new PointHold("out", 0, "the copy is failing")], plan.Point!.Holds);
                Assert.Equal(2, plan.Topics[1].Status.Partitions[0].LagRecords);

                await sites.Here.Mirrors.AlterAsync(sites.Definition with { ExcludedFromPoint = ["out:0"] }, isDryRun: false, default);
                await sites.CompleteAsync();
                Assert.Equal(3, await sites.Here.CommittedAsync("job", "in"));
                Assert.Equal(["out:0"], (await sites.PlanAsync(new MirrorOrder(MirrorAction.FailOver, []))).ExcludedFromPoint);
            },
            emulated: Lacks.Nothing
        );

    [Fact]
    public void A_single_topic_is_promoted_with_its_last_offsets_while_another_holds_the_point() =>
        TwoSites.Run(
            static async sites =>
            {
                await LagAsync(sites);
                Assert.True((await sites.OrderAsync(MirrorAction.Promote, "in")).IsComplete);
                await sites.WaitAsync(5);
                Assert.Equal(3, await sites.Here.CommittedAsync("job", "in"));
            },
            emulated: Lacks.Nothing
        );

    [Fact]
    [Trait("category", "long")]
    public void An_offset_of_the_point_does_not_replace_a_later_commit_here() =>
        TwoSites.Run(
            static async sites =>
            {
                await LagAsync(sites);
                await sites.Here.CommitAsync("job", "in", 2);
                await sites.WaitAsync(310);
                Assert.Equal(2, await sites.Here.CommittedAsync("job", "in"));
            },
            emulated: Lacks.Nothing
        );

    [Fact]
    public void Offsets_wait_for_the_marker_of_a_transaction_in_a_topic_that_is_new() =>
        TwoSites.Run(static async sites =>
        {
            await StartAsync(sites);
            await sites.Source.CreateAsync("new");
            await using var producer = new Producer(sites.Source.Client, new ProducerOptions { TransactionalId = "x" });
            Transaction open = await producer.BeginTransactionAsync();
            await open.ProduceAsync(Site.Record("new", 0, "B"));
            await sites.Source.CommitAsync("job", "in", 2);
            await sites.UntilAsync(static status => status.Point!.Holds is [{ Reason: "a transaction is open from offset 0" }]);
            Assert.Equal(1, await sites.Here.CommittedAsync("job", "in"));

            await open.CommitAsync();
            await sites.CompleteAsync();
            Assert.Equal(2, await sites.Here.CommittedAsync("job", "in"));
        });

    [Fact]
    public void A_refused_topic_holds_the_point_until_it_is_excluded() =>
        TwoSites.Run(static async sites =>
        {
            await StartAsync(sites);
            await sites.Here.CreateAsync("taken");
            await sites.Source.CreateAsync("taken");
            await sites.Source.WriteAsync("taken", 0, "B");
            await sites.Source.CommitAsync("job", "in", 2);
            await sites.WaitAsync(10);
            await sites.UntilAsync(static status => status.Point!.Holds is [{ Topic: "taken" }]);
            Assert.Equal(1, await sites.Here.CommittedAsync("job", "in"));

            await sites.Here.Mirrors.AlterAsync(sites.Definition with { ExcludedFromPoint = ["taken"] }, isDryRun: false, default);
            await sites.CompleteAsync();
            Assert.Equal(2, await sites.Here.CommittedAsync("job", "in"));
        });

    [Theory]
    [InlineData(100)]
    [InlineData(int.MaxValue)]
    public void A_paused_mirror_knows_its_lag_and_a_failover_leaves_a_gap_after_it(int gap) =>
        TwoSites.Run(async sites =>
        {
            await StartAsync(sites);
            await sites.PauseAsync();
            await sites.Source.WriteAsync("in", 0, "d", "e");
            Assert.Equal(2, (await sites.UntilAsync("in", 0, static _ => true)).LagRecords);
            sites.Source.Hosts[0].Kill();

            MirrorPlan plan = await sites.OrderAsync(new MirrorOrder(MirrorAction.FailOver, []) { OffsetGap = gap });
            await sites.Here.WriteAsync("in", 0, "new");

            Assert.Equal((2, 5L + gap), (plan.Topics[0].Status.Partitions[0].LagRecords, plan.Topics[0].Status.Partitions[0].ResumesAt));
            Assert.Equal(["0:a", "1:b", "2:c", $"{5L + gap}:new"], await sites.Here.ReadAsync("in"));
            // A consumer with a lost offset gets the next record, however little it fetches.
            var request = new FetchRequest
            {
                MaxBytes = 100,
                Topics = [new() { Topic = "in", Partitions = [new() { FetchOffset = 4, PartitionMaxBytes = 100 }] }],
            };
            await using var connection = await sites.Here.OpenAsync();
            FetchResponse response = await connection.SendAsync(request, version: 12);
            Assert.Equal(5L + gap, new RecordBatchHeader(response.Responses[0].Partitions[0].Records.ToMemory().Span).BaseOffset.Value);
        });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_lag_of_a_paused_or_failing_partition_is_known_after_a_restart_without_the_source(bool isPaused) =>
        TwoSites.Run(
            async sites =>
            {
                await StartAsync(sites);
                sites.Here.Link!.Failing.Add("in");
                await sites.PauseAsync(isPaused);
                await sites.Source.WriteAsync("in", 0, "d", "e");
                await sites.WaitAsync(isPaused ? 20 : 35);
                sites.Source.Hosts[0].Kill();
                sites.Here.Hosts[0].Kill();
                await sites.Here.StartAsync();
                await sites.UntilAsync(static status => status.Problem is not null);

                MirrorPlan plan = await sites.PlanAsync(new MirrorOrder(MirrorAction.FailOver, []));

                Assert.Equal(2, plan.Topics[0].Status.Partitions[0].LagRecords);
            },
            emulated: Lacks.Nothing
        );

    [Fact]
    public void A_gap_at_the_end_of_a_log_ends_no_wait_starves_no_partition_and_is_kept_from_the_oldest_clients() =>
        TwoSites.Run(static async sites =>
        {
            await StartAsync(sites);
            await sites.OrderAsync(new MirrorOrder(MirrorAction.FailOver, []) { OffsetGap = 100 });
            await using var connection = await sites.Here.OpenAsync();
            TimeProvider time = sites.World.Driver.Scheduler.Time;

            Assert.Equal(("", true), await FetchAsync(4, ("in", 3)));
            Assert.Equal(("3", true), await FetchAsync(11, ("in", 3)));
            Assert.Equal(("3 0", false), await FetchAsync(11, ("in", 3), ("out", 0)));
            Task<(string, bool)> waiting = FetchAsync(4, ("in", 3));
            await sites.Here.WriteAsync("in", 0, "new");
            Assert.Equal(("103", false), await waiting);

            // Returns the base offsets of the first batches, and whether the request has waited to its end.
            async Task<(string, bool)> FetchAsync(short version, params (string Topic, long Offset)[] positions)
            {
                var request = new FetchRequest { MaxWaitMs = 5000, MinBytes = 1 };
                foreach ((string topic, long offset) in positions)
                    request.Topics.Add(new() { Topic = topic, Partitions = [new() { FetchOffset = offset, PartitionMaxBytes = 1 }] });
                long began = time.GetTimestamp();
                IEnumerable<long> offsets =
                    from topic in (await connection.SendAsync(request, version: version)).Responses
                    let records = topic.Partitions[0].Records.ToMemory()
                    where !records.IsEmpty
                    select new RecordBatchHeader(records.Span).BaseOffset.Value;
                return (string.Join(' ', offsets), time.GetElapsedTime(began).TotalSeconds > 4);
            }
        });

    [Fact]
    [Trait("category", "long")]
    public void Offsets_of_600_groups_follow_within_seconds_of_simulated_time_over_a_slow_link() =>
        TwoSites.Run(static async sites =>
        {
            await StartAsync(sites);
            sites.World.Network.Slow(sites.Here.Hosts[0], sites.Source.Hosts[0], TimeSpan.FromMilliseconds(200));
            for (int group = 0; group < 600; group++)
                await sites.Source.CommitAsync($"g{group}", "in", 2);
            await sites.CompleteAsync();
            await sites.Source.CommitAsync("g599", "in", 3);
            await sites.WaitAsync(6);
            Assert.Equal(3, await sites.Here.CommittedAsync("g599", "in"));
        });

    [Fact]
    public void A_changelog_that_starts_at_a_time_is_reported() =>
        TwoSites.Run(static async sites =>
        {
            await sites.Source.CreateAsync("t", 1, ("cleanup.policy", "compact"));
            await sites.Source.WriteAsync("t", 0, "old=1");
            await sites.WaitAsync(1);
            MirrorPreview preview = await sites.CreateAsync(
                sites.Definition with
                {
                    Since = sites.World.Driver.Scheduler.Time.GetUtcNow(),
                }
            );
            Assert.Contains("before --since", Assert.Single(preview.Warnings));
            await sites.CopiedAsync("t");
            await sites.Here.Mirrors.AlterAsync(sites.Definition, isDryRun: false, default);
            Assert.True((await sites.CopiedAsync("t")).LacksOlderKeys);
        });

    [Fact]
    public void Retention_here_deletes_what_the_source_keeps_only_if_the_mirror_has_its_own() =>
        TwoSites.Run(
            static async sites =>
            {
                await sites.Source.CreateAsync("t", 1, ("retention.ms", "1000"));
                await sites.Source.WriteAsync("t", 0, "backfill");
                await sites.CreateAsync();
                await sites.WaitAsync(10);
                Assert.Equal(["0:backfill"], await sites.Here.ReadAsync("t"));
                Assert.Equal(["t"], (await sites.PlanAsync(new MirrorOrder(MirrorAction.FailOver, []))).Expiring);

                await sites.Here.Mirrors.AlterAsync(sites.Definition with { Trims = false }, isDryRun: false, default);
                await sites.WaitAsync(10);
                Assert.Empty(await sites.Here.ReadAsync("t"));
                await sites.OrderAsync(MirrorAction.FailOver);
                Assert.Null(await sites.Here.ConfigAsync("t", "moldau.mirror.retention"));
            },
            here: [("log.initial.task.delay.ms", "0"), ("log.retention.check.interval.ms", "1000")],
            atSource: [("log.initial.task.delay.ms", "3600000")]
        );

    private static async Task StartAsync(TwoSites sites)
    {
        await sites.Source.CreateAsync("in");
        await sites.Source.CreateAsync("out");
        await sites.Source.WriteAsync("in", 0, "a", "b", "c");
        await sites.Source.WriteAsync("out", 0, "A");
        await sites.Source.CommitAsync("job", "in", 1);
        await sites.CreateAsync();
        await sites.CompleteAsync();
    }

    // The job processes two more inputs, whose output is not copied. Returns the time before that.
    private static async Task<DateTimeOffset> LagAsync(TwoSites sites)
    {
        await StartAsync(sites);
        DateTimeOffset before = sites.World.Driver.Scheduler.Time.GetUtcNow();
        sites.Here.Link!.Failing.Add("out");
        await sites.Source.WriteAsync("out", 0, "B", "C");
        await sites.Source.CommitAsync("job", "in", 3);
        await sites.WaitAsync(8);
        return before;
    }
}
