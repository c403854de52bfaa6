using System.Diagnostics;
using Moldau.Processes;
using Moldau.Testing;

namespace Moldau.Connect.Sinks.Tests;

/// <summary>Hands sinks from the worker of the <c>moldau</c> binary in <c>MOLDAU_EARLIER</c> to this one.</summary>
[Trait("category", "long")]
public sealed class SinkUpgradeTests
{
    private const string Topic = "t";
    private const int RecordsPerWorker = 40;

    [Fact]
    public async Task Each_sink_continues_without_a_gap_and_repeats_nothing()
    {
        string? earlier = Environment.GetEnvironmentVariable("MOLDAU_EARLIER");
        Assert.SkipWhen(earlier is null, "an earlier release is not on this machine: set MOLDAU_EARLIER");
        await using TestKafka kafka = await TestKafka.StartAsync();
        await using ChaosDestinations destinations = new();
        await destinations.StartAsync();
        await kafka.CreateTopicAsync(Topic, partitions: 2);
        // The earlier worker may lack Debezium's class, and may never end a file by the clock of its folder.
        ChaosSink[] sinks = [.. destinations.SinksOf(Topic).Where(static sink => sink.Name is not ("t_upsert" or "t_clock"))];

        await using (WorkerProcess old = new(kafka.BootstrapServers, earlier))
        {
            foreach (ChaosSink sink in sinks)
            {
                await sink.PrepareAsync();
                await old.CallAsync(HttpMethod.Put, $"connectors/{sink.Name}/config", Config([$"topics={Topic}", .. sink.Config]));
            }
            await ProduceAsync(kafka, first: 0);
            await AssertRecordsAsync(old, sinks, RecordsPerWorker);
            await old.Process.StopAsync();
        }
        await ProduceAsync(kafka, first: RecordsPerWorker);
        await using WorkerProcess upgraded = new(kafka.BootstrapServers);

        await AssertRecordsAsync(upgraded, sinks, 2 * RecordsPerWorker);
    }

    private static async Task ProduceAsync(TestKafka kafka, int first)
    {
        const string Fields = """{"field":"id","type":"int32"},{"field":"number","type":"int64"}""";
        for (int id = first; id < first + RecordsPerWorker; id++)
            await kafka.ProduceAsync(
                Topic,
                $"{id}",
                $$$"""{"schema":{"type":"struct","fields":[{{{Fields}}}]},"payload":{"id":{{{id}}},"number":1}}"""
            );
    }

    private static async Task AssertRecordsAsync(WorkerProcess worker, ChaosSink[] sinks, int count)
    {
        foreach (ChaosSink sink in sinks)
        {
            PollPace pace = new(TimeSpan.FromSeconds(1));
            int[] ids = [];
            for (long began = Stopwatch.GetTimestamp(); ids.Length < count; await pace.PauseAsync(default))
            {
                Exception? failure = await Xunit.Record.ExceptionAsync(async () =>
                    ids = [.. (await sink.ReadAsync()).Select(static row => row.Id)]
                );
                if (Stopwatch.GetElapsedTime(began).TotalMinutes > 2)
                    Assert.Fail(
                        $"{sink.Name}: {failure?.Message} {await worker.CallAsync(HttpMethod.Get, $"connectors/{sink.Name}/status")}"
                    );
            }
            Assert.Equal(Enumerable.Range(0, count), ids.Order());
        }
    }
}
