using Moldau.Client.Producing;
using Moldau.Streams.Testing;

namespace Moldau.Streams.Tests.Generated;

/// <summary>
/// Runs generated topologies live and on a backlog, and compares them with LINQ. A seed chooses the order in which tasks poll, process, end calls,
/// commit and crash, and the deploys, which also change caches and steps.
/// </summary>
public sealed class SameAnswerTests
{
    /// <summary>MOLDAU_FIRST_SEED and MOLDAU_SEEDS or MOLDAU_MINUTES choose the cases.</summary>
    [Fact]
    public Task Results_are_the_same_live_on_a_backlog_and_after_deploys() =>
        SeedSeries.RunAsync(SeedSeries.Setting("MOLDAU_FIRST_SEED", 0), SeedSeries.Setting("MOLDAU_SEEDS", 20) / 2, CheckAsync);

    [Fact]
    public Task A_backlog_with_many_short_pauses_of_three_operators_gives_all_results() => CheckAsync(203698);

    [Fact]
    public async Task The_seeds_notice_time_that_ignores_records_in_flight()
    {
        int seed = 0;
        while ((await new Run(seed, ignoresWatermarks: true).PlayAsync(isLive: false)).Length == 0)
            Assert.InRange(++seed, 0, 10);
    }

    private static async Task CheckAsync(int seed)
    {
        foreach (bool isLive in new[] { true, false })
        {
            string differences = await new Run(seed, ignoresWatermarks: false).PlayAsync(isLive);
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
        private GeneratedApplication model = null!;
        private int deploys;

        public Run(int seed, bool ignoresWatermarks)
        {
            (this.seed, random) = (seed, new Random(seed));
            input = new GeneratedInput(random, seed, 1_000_000, GeneratedApplication.OperatorsMax + 1);
            commitEvery = random.GetItems([2, 5, 40], 1)[0];
            driver = new TopologyDriver(
                Version(),
                Vary(
                    new()
                    {
                        Partitions = random.Next(1, 4),
                        IgnoresWatermarks = ignoresWatermarks,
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
            string differences = GeneratedResults.Differences(model, Application.Topics.Of("out"), Application.Topics.Of("tables"));
            if (differences.Length > 0)
                differences = string.Join("; ", driver.Problems.Prepend(differences));
            return differences + driver.Warnings.FirstOrDefault(static warning => warning.StartsWith("Late", StringComparison.Ordinal));
        }

        private int PartitionOf(ProducerRecord record) => Murmur2.Partition(record.Key.Span, Application.Options.Partitions);

        private Topology Version()
        {
            var app = new TopologyBuilder("app", GeneratedApplication.Serdes);
            model = new GeneratedApplication(app, seed, input, (_, _) =>
                random.Next(40) == 0 ? throw new HttpRequestException("down") : Task.CompletedTask
            );
            model.AddChangesOf(deploys, isRollback: true);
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
                if (random.Next(500) == 0)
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
            Application.Start(Version());
        }
    }
}
