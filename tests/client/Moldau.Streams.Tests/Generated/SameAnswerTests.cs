using Moldau.Client.Producing;
using Moldau.Protocol;
using Moldau.Streams.Contract;
using Moldau.Streams.Formats;
using Moldau.Streams.Tasks;
using Moldau.Streams.Testing;

namespace Moldau.Streams.Tests.Generated;

/// <summary>
/// Runs generated topologies live and on a backlog, and compares them with LINQ. A seed chooses the order in which tasks poll, process, end calls,
/// commit and crash, and the deploys, which add and rebuild stores and change types, caches and steps. A refused deploy follows the advice of
/// its message, or is rolled back.
/// </summary>
public sealed class SameAnswerTests
{
    public enum Bug
    {
        None,
        TimeIgnoresRecordsInFlight,
        ProcessorKeepsDeadLetter,
        SelectManyKeepsDeadLetter,
        AggregateKeepsDeadLetter,
        WindowsKeepDeadLetter,
        NewStoresBeginEmpty,
        NewAggregatesBeginEmpty,
        ReplayLosesItsEnd,
        RegroupingForgetsItsRows,
        RegroupingForgetsItsWindows,
        RenamedMemberIsIgnored,
        GetterOfRenamedMemberIsIgnored,
        HiddenFieldIsIgnored,
    }

    /// <summary>MOLDAU_FIRST_SEED and MOLDAU_SEEDS or MOLDAU_MINUTES choose the cases.</summary>
    [Fact]
    public Task Results_are_the_same_live_on_a_backlog_and_after_deploys() =>
        SeedSeries.RunAsync(SeedSeries.Setting("MOLDAU_FIRST_SEED", 0), SeedSeries.Setting("MOLDAU_SEEDS", 20) / 2, CheckAsync);

    [Fact]
    public Task A_backlog_with_many_short_pauses_of_three_operators_gives_all_results() => CheckAsync(203698);

    [Fact]
    public Task The_seeds_notice_time_that_ignores_records_in_flight() => The_seeds_find_a_planted_bug(Bug.TimeIgnoresRecordsInFlight, 0);

    /// <summary>Searches from a seed that is known to find the bug, which saves time as long as the generator stays the same.</summary>
    [Theory, Trait("category", "full")]
    [InlineData(Bug.ProcessorKeepsDeadLetter, 24), InlineData(Bug.SelectManyKeepsDeadLetter, 0)]
    [InlineData(Bug.AggregateKeepsDeadLetter, 2), InlineData(Bug.WindowsKeepDeadLetter, 4)]
    [InlineData(Bug.NewStoresBeginEmpty, 3), InlineData(Bug.NewAggregatesBeginEmpty, 3), InlineData(Bug.ReplayLosesItsEnd, 1)]
    [InlineData(Bug.RegroupingForgetsItsRows, 0), InlineData(Bug.RegroupingForgetsItsWindows, 4), InlineData(Bug.HiddenFieldIsIgnored, 12)]
    [InlineData(Bug.RenamedMemberIsIgnored, 37), InlineData(Bug.GetterOfRenamedMemberIsIgnored, 28)]
    public async Task The_seeds_find_a_planted_bug(Bug bug, int firstSeed)
    {
        bool isLive = bug != Bug.TimeIgnoresRecordsInFlight;
        int seed = firstSeed;
        while ((await new Run(seed, bug).PlayAsync(isLive)).Length == 0)
            Assert.InRange(++seed, firstSeed, firstSeed + 60);
        Assert.Empty(await new Run(seed, Bug.None).PlayAsync(isLive));
    }

    private static async Task CheckAsync(int seed)
    {
        foreach (bool isLive in new[] { true, false })
        {
            string differences = await new Run(seed, Bug.None).PlayAsync(isLive);
            Assert.True(differences.Length == 0, $"{(isLive ? "live" : "backlog")}: {differences}");
        }
    }

    private sealed class Run
    {
        private readonly int seed;
        private readonly Random random;
        private readonly GeneratedInput input;
        private readonly TopologyDriver driver;
        private readonly int commitEvery;
        private readonly Bug bug;
        private GeneratedChanges changes = new();

        // Limited, because later rebuilds would repair what an earlier deploy has lost.
        private int changesLeft;
        private GeneratedApplication model = null!;
        private int deploys;

        public Run(int seed, Bug bug)
        {
            (this.seed, this.bug, random) = (seed, bug, new Random(seed));
            input = new GeneratedInput(random, seed, 1_000_000, GeneratedApplication.OperatorsMax + 1);
            commitEvery = random.GetItems([2, 5, 40], 1)[0];
            changesLeft = seed % 3 == 2 ? 0 : 2 + (seed % 7 * 4);
            if (seed % 2 == 0)
                changes = changes with { Added = [GeneratedChanges.FirstOfHistory] };
            driver = new TopologyDriver(
                Version(),
                Vary(
                    new()
                    {
                        Partitions = random.Next(1, 4),
                        IgnoresWatermarks = bug == Bug.TimeIgnoresRecordsInFlight,
                        SkipsUndo = SkipsUndo,
                        Start = At(100_000),
                    }
                )
            );
        }

        private MemoryApplication Application => driver.Application;

        // Each partition is written after the one before it. Input with disorder has no joins with tables, which need an order across partitions.
        private bool Lags => input.DisorderMs > 0 && seed % 2 == 1;

        public async Task<string> PlayAsync(bool isLive)
        {
            // An instance commits each task when it starts.
            await driver.CommitAllAsync();
            driver.Stop();
            foreach (
                ProducerRecord record in input
                    .Past.Concat(input.Events)
                    .Select(input.RecordOf)
                    .OrderBy(each => Lags ? PartitionOf(each) : 0)
            )
            {
                await driver.WriteAsync(record);
                await StepAsync(isLive ? random.Next(2 * Application.Tasks.Count) : 0);
            }

            await StepAsync(random.Next(40 * Application.Tasks.Count));
            await driver.RestartAsync();
            string differences = GeneratedResults.Differences(model, Application.Topics.Of);
            if (differences.Length > 0)
                differences = string.Join("; ", [differences, $"{changes}", .. driver.Problems]);
            return differences + driver.Warnings.FirstOrDefault(static warning => warning.StartsWith("Late", StringComparison.Ordinal));
        }

        private int PartitionOf(ProducerRecord record) => Murmur2.Partition(record.Key.Span, Application.Options.Partitions);

        private bool SkipsUndo(string name) =>
            bug switch
            {
                Bug.ProcessorKeepsDeadLetter => name.StartsWith("process", StringComparison.Ordinal),
                Bug.SelectManyKeepsDeadLetter => name.StartsWith("select-many", StringComparison.Ordinal),
                Bug.AggregateKeepsDeadLetter => name == "aggregate sums",
                Bug.WindowsKeepDeadLetter => name.StartsWith("aggregate", StringComparison.Ordinal) && name != "aggregate sums",
                _ => false,
            };

        private Topology Version()
        {
            var app = new TopologyBuilder("app", GeneratedApplication.Serdes);
            model = new GeneratedApplication(app, seed, input, (_, _) =>
                random.Next(40) == 0 ? throw new HttpRequestException("down") : Task.CompletedTask
            );
            model.AddChangesOf(deploys, isRollback: changes.Added.IsEmpty);
            model.Add(changes);
            if (bug == Bug.RenamedMemberIsIgnored)
                app.Forget<Tally>(nameof(RenamedTally.Total)).Forget<RenamedTally>(nameof(Tally.Sum));
            if (bug == Bug.GetterOfRenamedMemberIsIgnored)
                app.Forget<ForwardingTally>(nameof(Tally.Sum));
            if (bug == Bug.NewAggregatesBeginEmpty)
                app.Forget("typed", "parities", "windows", "spans");
            if (bug == Bug.HiddenFieldIsIgnored)
                app.Forget<LeakingTally>("odd");
            if (bug == Bug.NewStoresBeginEmpty)
                app.Forget("latest", "referred", "both");
            if (Lags)
                app.IdlePartitionsAfter(Timeout.InfiniteTimeSpan);
            return app.Build();
        }

        private TopologyDriverOptions Vary(TopologyDriverOptions options) =>
            options with
            {
                CacheBytes = random.GetItems<long>([0, 1500, 1 << 20], 1)[0],
                ResultsPerStep = random.GetItems([1, 3, 1024], 1)[0],
                RecordsPerCommit = random.GetItems([7, 500], 1)[0],
                DelaysCalls = random.Next(2) == 0,
            };

        private async Task StepAsync(int steps)
        {
            for (; steps > 0; steps--)
            {
                MemoryTask task = Application.Tasks[random.Next(Application.Tasks.Count)];
                if (random.Next(seed % 3 == 2 ? 500 : 100) == 0)
                    Deploy();
                else if (random.Next(200) == 0)
                    Application.Now += Seconds(20);
                else if (random.Next(10 * commitEvery) == 0)
                    task.Restart();
                else if (random.Next(commitEvery) == 0)
                    await task.CommitAsync(default);
                else if (task.Calls.Count > 0 && random.Next(2) == 0)
                    await task.RunAsync(task.Calls[random.Next(task.Calls.Count)], default);
                else
                {
                    task.Poll(random.Next(1, 30));
                    task.Core.Process(random.Next(1, 30));
                }
            }
        }

        private void Deploy()
        {
            deploys++;
            Application.Options = Vary(Application.Options);
            PlantBug();
            GeneratedChanges running = changes;
            changes = changesLeft-- <= 0 ? changes : changes.Next(random, isCareless: random.Next(3) > 0);
            for (int refusals = 0; ; refusals++)
            {
                try
                {
                    Application.Start(Version());
                    return;
                }
                catch (TopologyException refusal) when (changes != running)
                {
                    Assert.True(refusals < 6, $"the advice does not end: {refusal.Message}");
                    changes = changes.Follow(refusal) ?? running;
                }
            }
        }

        private void PlantBug()
        {
            foreach (TaskOffset offset in Application.Committed.Values.Where(_ => bug == Bug.ReplayLosesItsEnd).ToList())
            {
                OffsetMetadata metadata = OffsetMetadata.Parse(offset.Metadata);
                var entries = metadata.Entries.Where(static entry => entry.Key != StateCheck.ReplayEnd).ToDictionary();
                Application.Committed[offset.Partition] = offset with { Metadata = $"{metadata with { Entries = entries }}" };
            }

            string? forgetting = bug switch
            {
                Bug.RegroupingForgetsItsRows => "groups",
                Bug.RegroupingForgetsItsWindows => Application.Topology.Graph.Versions.Current("by-count"),
                _ => null,
            };
            for (int partition = 0; forgetting is not null && partition < Application.Options.Partitions; partition++)
                Application.Topics.Of(new TopicPartition($"app-{forgetting}-grouped-rows-changelog", partition)).Clear();
        }
    }
}
