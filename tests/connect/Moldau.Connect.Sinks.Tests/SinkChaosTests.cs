using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;
using Moldau.Processes;
using Moldau.Testing;

namespace Moldau.Connect.Sinks.Tests;

/// <summary>
/// Runs each sink and mode on two workers, in rounds with a topic each. A round has kills, frozen workers, outages and changes of the
/// schema, and ends with a rewind, added partitions or a topic that is created again. <c>MOLDAU_MINUTES</c> sets the duration, which by
/// default is one round with each ending, and <c>MOLDAU_SEED</c> the faults.
/// </summary>
[Trait("category", "long")]
public sealed partial class SinkChaosTests : IAsyncLifetime
{
    private const int Endings = 3;

    private static readonly int Seed = int.Parse(Environment.GetEnvironmentVariable("MOLDAU_SEED") ?? "1", CultureInfo.InvariantCulture);

    private readonly ITestOutputHelper? output = TestContext.Current.TestOutputHelper;
    private readonly Random random = new(Seed);
    private readonly ChaosDestinations destinations = new();
    private readonly List<WorkerProcess> workers = [];
    private readonly List<(int Id, long Number)> produced = [];
    private TestKafka kafka = null!;
    private string topic = "";
    private int schemaVersion;

    public async ValueTask InitializeAsync() => kafka = await TestKafka.StartAsync();

    public async ValueTask DisposeAsync()
    {
        foreach (WorkerProcess worker in workers)
            await worker.DisposeAsync();
        await destinations.DisposeAsync();
        await kafka.DisposeAsync();
    }

    [Fact]
    public async Task Each_destination_has_each_record_once_and_all_that_it_had_or_its_task_waits_with_the_cause()
    {
        double minutes = double.Parse(Environment.GetEnvironmentVariable("MOLDAU_MINUTES") ?? "0", CultureInfo.InvariantCulture);
        await destinations.StartAsync();
        workers.Add(new(kafka.BootstrapServers));
        workers.Add(new(kafka.BootstrapServers));
        long began = Stopwatch.GetTimestamp();
        for (int round = 0; minutes > 0 ? Stopwatch.GetElapsedTime(began).TotalMinutes < minutes : round < Endings; round++)
            await RunRoundAsync(round);
    }

    [GeneratedRegex("already reach offset|exists with other content|from another topic named|partitions and now has")]
    private static partial Regex KnownCause();

    private static bool IsComplete(Keeps keeps, IEnumerable<(int Id, long Number)> records, List<(int Id, long Number)> stored) =>
        (keeps == Keeps.All ? records : records.GroupBy(static record => record.Id).Select(static key => key.Max()))
            .Order()
            .SequenceEqual(stored.Order());

    // A sink that waits has nothing twice, and has each earlier record or a later one of its key.
    private static bool IsIntact(Keeps keeps, (int Id, long Number)[] before, List<(int Id, long Number)> stored) =>
        stored.Distinct().Count() == stored.Count
        && before.All(record =>
            keeps == Keeps.All ? stored.Contains(record) : stored.Exists(row => row.Id == record.Id && row.Number >= record.Number)
        );

    private async Task RunRoundAsync(int round)
    {
        topic = $"t{round}";
        schemaVersion = 0;
        produced.Clear();
        await kafka.CreateTopicAsync(topic, partitions: 2);
        ChaosSink[] sinks = [.. destinations.SinksOf(topic)];
        string[] shared = [$"topics={topic}", "tasks.max=2", "errors.tolerance=all", "errors.retry.delay.max.ms=4000"];
        foreach (ChaosSink sink in sinks)
        {
            await sink.PrepareAsync();
            await workers[0].CallAsync(HttpMethod.Put, $"connectors/{sink.Name}/config", Config([.. shared, .. sink.Config]));
        }
        await ProduceAsync();
        await AssertAsync(sinks, before: null);
        Func<Task>[] faults = [KillAsync, FreezeAsync, CrashDestinationAsync];
        random.Shuffle(faults);
        foreach (Func<Task> fault in faults)
        {
            await ProduceUntilAsync(Task.Delay(random.Next(1000, 5000)));
            await ProduceUntilAsync(fault());
            schemaVersion = random.Next(3);
        }
        await AssertAsync(sinks, before: null);
        (int, long)[] before = [.. produced];
        await EndAsync((Seed + round) % Endings, sinks);
        await ProduceUntilAsync(Task.Delay(3000));
        await AssertAsync(sinks, before);
        foreach (ChaosSink sink in sinks)
            await workers[0].CallAsync(HttpMethod.Delete, $"connectors/{sink.Name}");
    }

    private async Task EndAsync(int ending, ChaosSink[] sinks)
    {
        Say(((string[])["rewind", "added partitions", "topic created again"])[ending]);
        if (ending == 1)
        {
            await kafka.Client.Admin.Topics.AddPartitionsAsync(topic, 3);
        }
        else if (ending == 2)
        {
            await kafka.Client.Admin.Topics.DeleteAsync([topic]);
            await kafka.CreateTopicAsync(topic, partitions: 2);
        }
        else
        {
            // Plain inserts are left out, because a reset asks for their rows again.
            int offset = random.Next(produced.Count / 4);
            await Task.WhenAll(
                sinks
                    .Where(static sink => !sink.Name.EndsWith("_insert", StringComparison.Ordinal))
                    .Select(sink => RewindAsync(sink, offset))
            );
        }
    }

    private async Task RewindAsync(ChaosSink sink, int offset)
    {
        var position = new { partition = new { kafka_topic = topic, kafka_partition = 0 }, offset = new { kafka_offset = offset } };
        await workers[0].CallAsync(HttpMethod.Put, $"connectors/{sink.Name}/stop");
        await workers[0].CallAsync(HttpMethod.Patch, $"connectors/{sink.Name}/offsets", new { offsets = new[] { position } });
        await workers[0].CallAsync(HttpMethod.Put, $"connectors/{sink.Name}/resume");
    }

    private async Task KillAsync()
    {
        Say("kill");
        NodeProcess victim = workers[random.Next(workers.Count)].Process;
        await victim.KillAsync();
        victim.Start();
    }

    private async Task FreezeAsync()
    {
        Say("freeze");
        NodeProcess victim = workers[random.Next(workers.Count)].Process;
        victim.Suspend();
        await Task.Delay(WorkerProcess.SessionTimeout * 3);
        victim.Resume();
    }

    private async Task CrashDestinationAsync()
    {
        (string name, Func<Task> crash, Func<Task> start) = destinations.Servers[random.Next(destinations.Servers.Count)];
        Say($"crash of {name}");
        await crash();
        await start();
    }

    private async Task ProduceUntilAsync(Task until)
    {
        do
        {
            await ProduceAsync();
        } while (await Task.WhenAny(until, Task.Delay(150)) != until);
        await until;
    }

    // Keys repeat only for a short time, so that a lost change is seldom covered by a later one. Schemas add a field, and widen the number.
    private async Task ProduceAsync()
    {
        int id = (produced.Count / 6 * 2) + (produced.Count % 2);
        long number = Math.Max(produced.LastOrDefault().Number + 1, schemaVersion == 2 ? 1L << 32 : 0);
        string type = number > int.MaxValue ? "int64" : "int32";
        string note = schemaVersion == 1 ? """,{"field":"note","type":"string","optional":true}""" : "";
        string fields = $$"""{"field":"id","type":"int32"},{"field":"number","type":"{{type}}"}{{note}}""";
        await kafka.ProduceAsync(
            topic,
            $"{id}",
            $$$"""{"schema":{"type":"struct","fields":[{{{fields}}}]},"payload":{"id":{{{id}}},"number":{{{number}}}}}"""
        );
        produced.Add((id, number));
    }

    /// <param name="before">The records before a fault after which a task may wait; null if there was none.</param>
    private async Task AssertAsync(ChaosSink[] sinks, (int, long)[]? before)
    {
        foreach (ChaosSink sink in sinks)
        {
            PollPace pace = new(TimeSpan.FromSeconds(1));
            long began = Stopwatch.GetTimestamp();
            while (await FindProblemAsync(sink, before) is { } problem)
            {
                Assert.True(Stopwatch.GetElapsedTime(began).TotalMinutes < 4, $"seed {Seed}, {sink.Name}: {problem}");
                await pace.PauseAsync(default);
            }
        }
        Say($"checked {produced.Count} records in {sinks.Length} destinations");
    }

    private async Task<string?> FindProblemAsync(ChaosSink sink, (int, long)[]? before)
    {
        List<(int Id, long Number)> stored = [];
        Exception? failure = await Xunit.Record.ExceptionAsync(async () => stored = await sink.ReadAsync());
        if (IsComplete(sink.Keeps, produced, stored))
            return null;
        string status = $"{await workers[0].CallAsync(HttpMethod.Get, $"connectors/{sink.Name}/status")}";
        if (before is null || !KnownCause().IsMatch(status) || !IsIntact(sink.Keeps, before, stored))
            return $"{stored.Count} rows, {stored.Distinct().Count()} distinct, for {produced.Count} records. {failure?.Message} {status}";
        Say($"{sink.Name} waits: {KnownCause().Match(status)}");
        return null;
    }

    private void Say(string text) => output?.WriteLine($"{DateTime.UtcNow:HH:mm:ss} {topic}: {text}");
}
