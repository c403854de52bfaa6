using System.Diagnostics;
using System.Globalization;
using Moldau.Testing;

namespace Moldau.Client.Tests.Guarantee;

/// <summary>
/// Tests that a share group accounts for every record, in generated histories. <c>MOLDAU_MINUTES</c> runs further seeds, from
/// <c>MOLDAU_FIRST_SEED</c> on.
/// </summary>
public sealed class QueueTests(ITestOutputHelper output)
{
    [Fact]
    public async Task Each_job_is_accepted_rejected_dead_lettered_or_reported_as_lost()
    {
        var limit = TimeSpan.FromMinutes(Setting("MOLDAU_MINUTES"));
        long began = Stopwatch.GetTimestamp();
        int first = (int)Setting("MOLDAU_FIRST_SEED"),
            seed = first;
        List<string> failures = [];
        SortedDictionary<string, int> outcomes = [];
        for (; seed < first + 2 || Stopwatch.GetElapsedTime(began) < limit; seed++)
        {
            var ledger = new JobLedger();
            if (await Record.ExceptionAsync(() => RunAsync(seed, ledger)) is { } failure)
            {
                failures.Add($"seed {seed}");
                output.WriteLine(failure.ToString());
            }

            foreach ((string outcome, int jobs) in ledger.Outcomes)
                outcomes[outcome] = outcomes.GetValueOrDefault(outcome) + jobs;
        }

        output.WriteLine($"seeds {first} to {seed - 1}: {string.Join(", ", outcomes.Select(static each => $"{each.Value} {each.Key}"))}");
        Assert.Empty(failures);
    }

    [Fact]
    public async Task A_broker_that_hides_its_losses_is_found()
    {
        SeedFailedException found = await Assert.ThrowsAsync<SeedFailedException>(() =>
            RunAsync(0, new JobLedger { IsDeaf = true }, QueueStep.Backlog, QueueStep.Retention)
        );
        Assert.Contains("is not accounted for", found.Message, StringComparison.Ordinal);
    }

    private static Task RunAsync(int seed, JobLedger ledger, params QueueStep[] history) =>
        SimulatedKafka.RunAsync(
            seed,
            kafka => new QueueTrial(kafka, ledger).RunAsync(history.Length > 0 ? history : QueueTrial.Generate(kafka.Random)),
            Trial.Options with
            {
                Trace = ledger.Note,
            }
        );

    private static double Setting(string name) =>
        double.Parse(Environment.GetEnvironmentVariable(name) ?? "0", CultureInfo.InvariantCulture);
}
