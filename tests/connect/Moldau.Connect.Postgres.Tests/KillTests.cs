using System.Diagnostics;
using System.Globalization;
using System.Text.Json.Nodes;
using Moldau.Processes;
using static Moldau.Connect.Postgres.Tests.Capture;

namespace Moldau.Connect.Postgres.Tests;

/// <summary>Runs real workers under load. <c>MOLDAU_MINUTES</c> makes the kills go on for that long.</summary>
[Trait("category", "long")]
public sealed class KillTests : IAsyncDisposable
{
    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("moldau-cdc-");
    private readonly List<NodeProcess> brokers = [];
    private readonly List<Worker> workers = [];
    private readonly CancellationTokenSource stopLoad = new();

    private static TimeSpan Duration =>
        TimeSpan.FromMinutes(double.Parse(Environment.GetEnvironmentVariable("MOLDAU_MINUTES") ?? "0", CultureInfo.InvariantCulture));

    private string Bootstrap => string.Join(',', brokers.Select(static broker => broker.Setup.Bootstrap));

    private static MoldauProgram Own => new(MoldauProgram.BuiltExecutable());

    [Fact]
    public Task With_exactly_once_the_topics_replay_to_exactly_the_tables() => KillAsync(Own, isExactlyOnce: true, Duration);

    [Fact]
    public Task Without_exactly_once_no_change_is_missing() => KillAsync(Own, isExactlyOnce: false, Duration);

    [Fact]
    public Task Exactly_once_also_holds_on_the_brokers_of_Apache_Kafka() =>
        KillAsync(KafkaPeer.Require(), isExactlyOnce: true, Duration / 5);

    [Theory]
    [InlineData("3.7")]
    [InlineData("2.7")]
    public async Task Topics_replay_to_the_tables_across_moves_from_Debezium_and_back(string version)
    {
        Assert.SkipWhen(PeerLocator.InShared("connect/java-worker.sh") is null, PeerLocator.AbsenceOf("connect"));
        await using PostgresServer postgres = await Servers.StartOwnAsync();
        await using Capture capture = await CreateAsync(
            postgres,
            "shop",
            Replay.Tables,
            "status.update.interval.ms",
            "plugin.name=pgoutput"
        );
        await capture.With("database.password=-").SqlAsync("DELETE FROM events WHERE id > 2000");
        await StartBrokersAsync(Own, 1);
        (Worker java, Worker own) = (StartWorker(true, version), StartWorker(true));
        await using Replay replay = new(capture, Bootstrap, isExact: false);
        await java.CallAsync(HttpMethod.Get, "health");
        // Debezium loses rows of a COPY within which it resumes.
        Task load = Task.WhenAll(replay.LoadAsync(1, copies: false, stopLoad.Token), replay.LoadAsync(2, copies: false, stopLoad.Token));
        await java.CallAsync(HttpMethod.Put, "connectors/shop/config", capture.Config);

        int rounds = 0;
        for (long began = Stopwatch.GetTimestamp(); rounds < 3 || Stopwatch.GetElapsedTime(began) < Duration / 5; rounds++)
        {
            await replay.CatchUpAsync();
            await MoveAsync(java, own, isInterrupted: rounds % 3 == 1);
            await (
                (rounds % 3) switch
                {
                    0 => RestartAsync(own.Process),
                    1 => RestartAsync(postgres),
                    _ => RestartAsync(brokers[0]),
                }
            );
            await replay.CatchUpAsync();
            await MoveAsync(own, java, isInterrupted: rounds % 3 == 2);
        }

        await stopLoad.CancelAsync();
        await load;
        await replay.AssertEqualAsync();
        // Only the insert of a key change may come twice, if it was Debezium's last event.
        Assert.InRange(replay.Repeated, 0, rounds);
        Say($"{2 * rounds} moves, {rounds} kills, {replay.Records} records, {replay.Repeated} repeated");
    }

    public async ValueTask DisposeAsync()
    {
        await stopLoad.CancelAsync();
        foreach (Worker worker in workers)
            await worker.DisposeAsync();
        foreach (NodeProcess broker in brokers)
            await broker.DisposeAsync();
        stopLoad.Dispose();
        folder.Delete(recursive: true);
    }

    private static void Say(string line) => TestContext.Current.TestOutputHelper?.WriteLine(line);

    // An interrupted command has stopped the connector, and has not copied the offsets.
    private static async Task MoveAsync(Worker from, Worker to, bool isInterrupted)
    {
        await Task.WhenAll(from.CallAsync(HttpMethod.Get, "health"), to.CallAsync(HttpMethod.Get, "health"));
        ProcessStartInfo move = ChildProcess.Describe(
            Own.Executable,
            ["connector", "move", "shop", "--from", from.Url, "--connect", to.Url, "--from-worker", from.Process.Setup.PropertiesFile]
        );
        if (isInterrupted)
        {
            using Process first = Process.Start(move)!;
            while (await first.StandardError.ReadLineAsync(Token) is { } step && !step.StartsWith("Stopped", StringComparison.Ordinal))
                Say(step);
            first.Kill();
            await first.WaitForExitAsync(Token);
        }
        Finished moved = await ChildProcess.RunAsync(move, timeout: TimeSpan.FromMinutes(5), token: Token);
        Say(moved.Succeeded().Errors + moved.Output);
        Assert.DoesNotContain("slot.name", moved.Errors, StringComparison.Ordinal);
    }

    private static async Task RestartAsync(params NodeProcess[] processes)
    {
        Say($"Killing {string.Join(", ", processes.Select(static process => $"{process.Program.Name} at {process.Setup.Port}"))}");
        await Task.WhenAll(processes.Select(static process => process.KillAsync()));
        Array.ForEach(processes, static process => process.Start());
    }

    private static async Task RestartAsync(PostgresServer server)
    {
        Say("Killing PostgreSQL");
        await server.CrashAsync();
        await server.StartAsync();
    }

    private async Task KillAsync(NodeProgram program, bool isExactlyOnce, TimeSpan duration)
    {
        await using PostgresServer postgres = await Servers.StartOwnAsync();
        await using Capture capture = await CreateAsync(postgres, "shop", Replay.Tables, "status.update.interval.ms");
        // Small batches put many commits within a transaction of PostgreSQL. A new JVM commits too slowly for them.
        capture.With(program is KafkaPeer ? "max.batch.size=2000" : "max.batch.size=200");
        await StartBrokersAsync(program, program is KafkaPeer ? 1 : 3);
        Worker[] pair = [StartWorker(isExactlyOnce), StartWorker(isExactlyOnce)];
        await using Replay replay = new(capture, Bootstrap, isExactlyOnce);
        Task load = Task.WhenAll(replay.LoadAsync(1, copies: true, stopLoad.Token), replay.LoadAsync(2, copies: true, stopLoad.Token));
        await pair[0].CallAsync(HttpMethod.Put, "connectors/shop/config", capture.Config);

        // The first kill meets the snapshot.
        await replay.ReadSomeAsync(1000);
        (Random random, int kills) = (new(3), 0);
        for (long began = Stopwatch.GetTimestamp(); kills < 5 || Stopwatch.GetElapsedTime(began) < duration; kills++)
        {
            await (
                (kills < 5 ? kills : random.Next(5)) switch
                {
                    0 => RestartAsync([.. pair.Select(static worker => worker.Process)]),
                    1 => RestartAsync(brokers[random.Next(brokers.Count)]),
                    2 => RestartAsync(postgres),
                    3 => RestartAsync(pair[random.Next(2)].Process),
                    _ => RestartAsync([.. brokers]),
                }
            );
            // A fault sometimes comes before the last one has passed.
            await (kills >= 5 && random.Next(3) == 0 ? Task.Delay(random.Next(3000), Token) : replay.CatchUpAsync());
        }

        await stopLoad.CancelAsync();
        await load;
        await replay.AssertEqualAsync();
        Say($"{kills} kills, {replay.Records} records, {replay.Repeated} repeated");
    }

    private async Task StartBrokersAsync(NodeProgram program, int count)
    {
        IReadOnlyList<NodeSetup> setups =
            count == 1 ? [new(Path.Combine(folder.FullName, "1"), FreePorts.NextPair())] : NodeSetup.OfCluster(folder.FullName, count);
        foreach (NodeSetup setup in setups)
        {
            await program.PrepareAsync(setup, Token);
            brokers.Add(new NodeProcess(program, setup));
            brokers[^1].Start();
        }

        // Only the leader of the probe's partition acknowledges its record.
        using var probing = CancellationTokenSource.CreateLinkedTokenSource(Token);
        await await Task.WhenAny(brokers.Select(broker => broker.ServingAsync(probing.Token)));
        await probing.CancelAsync();
    }

    private Worker StartWorker(bool isExactlyOnce, string? debezium = null)
    {
        Worker worker = new(Path.Combine(folder.FullName, $"worker{workers.Count}"), Bootstrap, isExactlyOnce, debezium);
        workers.Add(worker);
        ITestOutputHelper? output = TestContext.Current.TestOutputHelper;
        worker.Process.Said += line => output?.WriteLine($"{worker.Process.Setup.Port}: {line}");
        worker.Process.Start();
        return worker;
    }
}
