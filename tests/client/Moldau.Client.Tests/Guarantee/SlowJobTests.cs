using System.Diagnostics;
using System.Globalization;
using Moldau.Testing;

namespace Moldau.Client.Tests.Guarantee;

/// <summary>Tests that each job of a queue is accepted or a dead letter, and that the state of the queue stays bounded.</summary>
public sealed class SlowJobTests(ITestOutputHelper output)
{
    // Frequent snapshots, because only these show the size of the whole state.
    private static readonly SimulatedKafkaOptions Options = Trial.Options with
    {
        Configuration = new Dictionary<string, string>(Trial.Options.Configuration)
        {
            ["share.coordinator.snapshot.update.records.per.snapshot"] = "20",
            ["share.coordinator.state.topic.prune.interval.ms"] = "86400000",
        },
    };

    [Fact]
    public async Task Jobs_pass_a_slow_one_by_more_than_the_limit() => Assert.InRange((await RunAsync(0)).WidestSpan, 101, int.MaxValue);

    /// <summary>Runs for <c>MOLDAU_MINUTES</c>, by default 20, from the seed <c>MOLDAU_FIRST_SEED</c> on.</summary>
    [Fact]
    [Trait("category", "long")]
    public async Task Slow_failing_and_poisonous_jobs_survive_kills_and_changes_of_leaders()
    {
        var limit = TimeSpan.FromMinutes(Setting("MOLDAU_MINUTES") ?? 20);
        long began = Stopwatch.GetTimestamp();
        for (int seed = (int)(Setting("MOLDAU_FIRST_SEED") ?? 1); Stopwatch.GetElapsedTime(began) < limit; seed++)
            await RunAsync(seed);
    }

    private static double? Setting(string name) =>
        Environment.GetEnvironmentVariable(name) is { } text ? double.Parse(text, CultureInfo.InvariantCulture) : null;

    private async Task<SlowJobTrial> RunAsync(int seed)
    {
        SlowJobTrial? trial = null;
        await SimulatedKafka.RunAsync(seed, kafka => (trial = new SlowJobTrial(kafka)).RunAsync(), Options);
        output.WriteLine($"seed {seed}: {trial!.Jobs} jobs, a span of up to {trial.WidestSpan}, up to {trial.LargestState} ranges");
        return trial;
    }
}
