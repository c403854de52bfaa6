using System.Diagnostics;
using System.Globalization;
using Moldau.Client.Consuming;
using Moldau.Testing;

namespace Moldau.Client.Tests.Guarantee;

/// <summary>
/// Tests the guarantee of docs/design/consumers.md#invariants with generated applications and histories. <c>MOLDAU_MINUTES</c> runs further
/// seeds, from <c>MOLDAU_FIRST_SEED</c> on.
/// </summary>
public sealed class GuaranteeTests(ITestOutputHelper output)
{
    [Fact]
    public async Task Nothing_is_committed_unhandled_or_dispatched_without_a_lease_and_healthy_means_progress()
    {
        var limit = TimeSpan.FromMinutes(Setting("MOLDAU_MINUTES"));
        long began = Stopwatch.GetTimestamp();
        int first = (int)Setting("MOLDAU_FIRST_SEED"),
            seed = first;
        List<string> failures = [];
        for (; seed < first + 4 || Stopwatch.GetElapsedTime(began) < limit; seed++)
        {
            if (await Record.ExceptionAsync(() => SimulatedKafka.RunAsync(seed, GenerateAsync, Trial.SecuredOptions)) is not { } failure)
                continue;
            failures.Add($"seed {seed}");
            output.WriteLine(failure.ToString());
        }

        output.WriteLine($"seeds {first} to {seed - 1}");
        Assert.Empty(failures);
    }

    // The outputs were still outside the buffer when their handler returned, and the worker has retried its records.
    [Theory, InlineData(2041), InlineData(2221)]
    public Task A_shutdown_does_not_report_failed_outputs_that_the_worker_has_taken_over(int seed) =>
        SimulatedKafka.RunAsync(seed, GenerateAsync, Trial.SecuredOptions);

    // One handler, a buffer for two records, and batches of which most fail and are repeated.
    [Fact]
    public Task A_slow_application_works_off_its_backlog() =>
        SimulatedKafka.RunAsync(
            seed: 1143,
            async kafka =>
            {
                DateTimeOffset began = kafka.Time.GetUtcNow();
                await GenerateAsync(kafka);
                output.WriteLine($"ended after {kafka.Time.GetUtcNow() - began}");
            },
            Trial.SecuredOptions
        );

    [Theory]
    [InlineData(PlantedBug.CommitsFirst, Reader.CommitLoop, Step.Kill, "committed without being handled")]
    [InlineData(PlantedBug.CommitsNoStart, Reader.CommitLoop, Step.Kill, "committed without being handled|has waited")]
    [InlineData(PlantedBug.HidesLosses, Reader.ReadLoop, Step.Retention, "committed without being handled")]
    [InlineData(PlantedBug.KeepsItsQueue, Reader.PollLoop, Step.Freeze, "after its lease")]
    [InlineData(PlantedBug.IsAlwaysHealthy, Reader.Worker, Step.NoLeader, "all instances are healthy")]
    [InlineData(PlantedBug.CommitsAhead, Reader.Worker, Step.Kill, "committed without being handled")]
    [InlineData(PlantedBug.CommitsNoEpoch, Reader.Worker, Step.UncleanElection, "has waited")]
    [InlineData(PlantedBug.ForgetsPartitions, Reader.ReadLoop, Step.AddedPartitions, "committed without being handled")]
    [InlineData(PlantedBug.SlowClock, Reader.Worker, Step.Cut, "after its lease|without being cancelled")]
    public async Task A_planted_bug_is_found(PlantedBug bug, Reader reader, Step step, string finding)
    {
        var application = new Application(reader)
        {
            Bug = bug,
            Reset = OffsetReset.Latest,
            Instances = 1,
            FailurePercent = reader == Reader.CommitLoop ? 50 : 0,
        };
        SeedFailedException found = await Assert.ThrowsAsync<SeedFailedException>(async () =>
        {
            for (int seed = 0; seed < 30; seed++)
                await RunAsync(seed, application, step, step);
        });
        Assert.Matches(finding, found.Message);
    }

    [Theory]
    [InlineData(Reader.Worker, GroupProtocol.Classic), InlineData(Reader.BatchWorker, GroupProtocol.Consumer)]
    [InlineData(Reader.ShareWorker, GroupProtocol.Classic), InlineData(Reader.ReadLoop, GroupProtocol.Classic)]
    public Task An_instance_that_is_cut_off_or_frozen_stops_with_its_lease(Reader reader, GroupProtocol protocol) =>
        RunAsync(1, new Application(reader, protocol), Step.Freeze, Step.Cut, Step.Freeze, Step.Cut);

    [Theory, InlineData(GroupProtocol.Classic), InlineData(GroupProtocol.Consumer)]
    public Task Static_workers_get_a_new_retry_topic_and_then_another_topic(GroupProtocol protocol) =>
        RunAsync(1, new Application(Reader.Worker, protocol) { IsStatic = true }, Step.Deployment, Step.Deployment);

    [Theory, InlineData(1, GroupProtocol.Classic), InlineData(2, GroupProtocol.Consumer)]
    public Task The_output_of_a_handler_is_written_before_its_record_is_committed(int seed, GroupProtocol protocol) =>
        RunAsync(seed, new Application(Reader.Worker, protocol) { Enqueues = true }, Step.Cut, Step.Kill, Step.Freeze, Step.Shutdown);

    [Theory, InlineData(Reader.Worker), InlineData(Reader.CommitLoop)]
    public Task Calls_that_are_not_awaited_survive_failing_logins(Reader reader) =>
        RunAsync(
            1,
            new Application(reader)
            {
                Enqueues = true,
                IsHasty = true,
                LogsIn = true,
            },
            Step.FailedLogins,
            Step.Kill,
            Step.FailedLogins
        );

    [Theory, InlineData(Reader.Worker), InlineData(Reader.ShareWorker)]
    public Task An_unclean_election_after_an_idle_restart_skips_no_records(Reader reader) =>
        RunAsync(1, new Application(reader) { Handlers = 8 }, Step.UncleanElection);

    [Fact]
    public Task A_share_worker_continues_after_the_records_that_retention_has_removed() =>
        RunAsync(1, new Application(Reader.ShareWorker), Step.Retention, Step.Retention);

    private static Task GenerateAsync(SimulatedKafka kafka)
    {
        Application application = Application.Generate(kafka.Random) with { IsSlow = kafka.Seed % 4 == 3 };
        return new Trial(kafka, application).RunAsync(Trial.Generate(kafka.Random));
    }

    private static Task RunAsync(int seed, Application application, params Step[] history) =>
        SimulatedKafka.RunAsync(
            seed,
            kafka => new Trial(kafka, application).RunAsync(history),
            application.LogsIn ? Trial.SecuredOptions : Trial.Options
        );

    private static double Setting(string name) =>
        double.Parse(Environment.GetEnvironmentVariable(name) ?? "0", CultureInfo.InvariantCulture);
}
