using System.Diagnostics;
using Moldau.Connect.Fixtures;
using Moldau.Testing;

namespace Moldau.Connect.Hosting.Tests;

public sealed class WorkerProcessTests : IDisposable
{
    private readonly string file = Path.GetTempFileName();

    public void Dispose() => File.Delete(file);

    [Theory, InlineData("enabled"), InlineData("disabled"), Trait("category", "full")]
    public async Task After_kill_9_another_worker_continues_and_nothing_is_missing(string exactlyOnce)
    {
        const int Records = 3000;
        string[] shared = [$"exactly.once.source.support={exactlyOnce}", "value.converter=StringConverter", "offset.flush.interval.ms=300"];
        string[] config =
        [
            "connector.class=TestableSource",
            "topic=out",
            "tasks.max=2",
            "messages.per.poll=10",
            "transaction.boundary=interval",
        ];
        await using Scene scene = await Scene.WithoutWorkerAsync();
        TestConnect survivor = await scene.AddWorkerAsync(shared);
        await File.WriteAllLinesAsync(
            file,
            [.. shared, "group.id=connect", "rest.port=0", $"bootstrap.servers={scene.Kafka.BootstrapServers}"],
            Scene.Cancellation
        );
        using Process victim = Process.Start(
            new ProcessStartInfo(
                Path.ChangeExtension(typeof(TestablePlugins).Assembly.Location, OperatingSystem.IsWindows() ? "exe" : null),
                [file]
            )
            {
                RedirectStandardOutput = true,
            }
        )!;
        try
        {
            while (
                await victim.StandardOutput.ReadLineAsync(Scene.Cancellation) is { } line
                && !line.Contains("is ready", StringComparison.Ordinal)
            ) { }
            _ = victim.StandardOutput.BaseStream.CopyToAsync(Stream.Null, Scene.Cancellation);
            await scene.RunAsync("c", [.. config, "throughput=200", $"max.messages={Records}"]);
            await Scene.UntilAsync(async () =>
                (await scene.SendAsync("GET", "/connectors/c/offsets")).Json["offsets"]!.AsArray().Count == 2
            );
            Assert.Equal(
                2,
                (await survivor.StatusAsync("c"))["tasks"]!.AsArray().Select(static task => (string?)task!["worker_id"]).Distinct().Count()
            );
        }
        finally
        {
            victim.Kill();
        }

        await Scene.UntilAsync(async () =>
            (await scene.SendAsync("GET", "/connectors/c/offsets")).Json["offsets"]!
                .AsArray()
                .All(static each => (int)each!["offset"]!["saved"]! == Records)
        );

        List<string> values = await scene.ValuesAsync("out");
        Assert.Equal(2 * Records, values.Distinct().Count());
        Assert.True(exactlyOnce == "disabled" || values.Count == 2 * Records, $"{values.Count} records");
    }
}
