using System.Collections.Concurrent;
using System.Data.Common;
using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;
using Moldau.Processes;

namespace Moldau.Client.EntityFrameworkCore.Tests.Checker;

/// <summary>
/// Runs three instances of the bank, three brokers and PostgreSQL as processes, which are killed and frozen. <c>MOLDAU_MINUTES</c> sets for how
/// long, <c>MOLDAU_BROKERS</c> another number of brokers, and <c>MOLDAU_COMPAT_TARGET=kafka</c> uses Apache Kafka.
/// </summary>
public sealed partial class ChaosTests : IAsyncDisposable
{
    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("moldau-bank-");
    private readonly ConcurrentDictionary<string, int> counts = [];
    private readonly List<NodeProcess> brokers = [];
    private readonly List<Process> banks = [];
    private PostgresServer? postgres;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private string Database => postgres!.ConnectionTo("bank");

    private string Addresses => brokers[0].Setup.Seat!.Addresses;

    [Fact, Trait("category", "long")]
    public async Task Balances_and_order_are_exact_after_crashes_and_freezes()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "not on this machine: SIGSTOP");
        var time = TimeSpan.FromMinutes(
            double.Parse(Environment.GetEnvironmentVariable("MOLDAU_MINUTES") ?? "1", CultureInfo.InvariantCulture)
        );
        postgres = await PostgresServer.StartedAsync("max_connections = 200");
        await StartBrokersAsync();
        await using KafkaClient client = KafkaClient.Create(Addresses);
        var auditor = new Auditor(Database, client);
        await auditor.OpenAsync();
        banks.AddRange(Enumerable.Range(0, 3).Select(_ => StartBank()));

        // Faults of the instances overlap with those of the servers.
        var clock = Stopwatch.StartNew();
        await Task.WhenAll(RepeatAsync(HurtBankAsync, 12), RepeatAsync(HurtServerAsync, 40));
        await auditor.CloseAsync(patienceSeconds: 120);
        List<string> findings = await auditor.AuditAsync();
        int credits = await auditor.CountCreditsAsync();
        TestContext.Current.TestOutputHelper!.WriteLine(
            $"{credits} transfers; {string.Join(", ", counts.OrderBy(static each => each.Key))}"
        );
        Assert.True(findings.Count == 0, string.Join('\n', findings));
        Assert.True(credits > 0);
        Assert.All(banks, static bank => Assert.False(bank.HasExited));
        // No fault may be taken for a restore, or for a record that is refused.
        Assert.DoesNotContain(counts.Keys, static key => key is "log 503" or "log 505" or "log 511");

        async Task RepeatAsync(Func<Task> fault, int pauseSecondsMax)
        {
            while (clock.Elapsed < time)
            {
                await UntilBusyAsync(auditor);
                await PauseAsync(pauseSecondsMax);
                await fault();
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (Process bank in banks)
        {
            bank.Kill();
            bank.Dispose();
        }

        foreach (NodeProcess broker in brokers)
            await broker.DisposeAsync();
        await (postgres?.DisposeAsync() ?? default);
        folder.Delete(recursive: true);
    }

    private static Task PauseAsync(int secondsMax) => Task.Delay(Random.Shared.Next(secondsMax * 1000), Cancellation);

    [GeneratedRegex(@"\w+: Moldau[\w.]+\[([35]\d\d)\]")]
    private static partial Regex WorkerOrOutboxEvent();

    // A fault is to hit a bank that works, also on a slow machine.
    private static async Task UntilBusyAsync(Auditor auditor)
    {
        int? first = null;
        for (int seconds = 0; seconds < 600; seconds++)
        {
            await Task.Delay(1000, Cancellation);
            try
            {
                int credits = await auditor.CountCreditsAsync();
                if (credits >= (first ??= credits) + 10)
                    return;
            }
            catch (Exception e) when (e is DbException or InvalidOperationException)
            {
                // PostgreSQL has been crashed.
            }
        }

        Assert.Fail("the bank does not recover");
    }

    private void Count(string what) => counts.AddOrUpdate(what, 1, static (_, count) => count + 1);

    private async Task StartBrokersAsync()
    {
        NodeProgram program = NodeProgram.FromEnvironment();
        int nodes = int.Parse(Environment.GetEnvironmentVariable("MOLDAU_BROKERS") ?? "3", CultureInfo.InvariantCulture);
        Dictionary<string, string> keys = new()
        {
            ["default.replication.factor"] = $"{nodes}",
            ["min.insync.replicas"] = $"{nodes / 2 + 1}",
        };
        foreach (NodeSetup setup in NodeSetup.OfCluster(folder.FullName, nodes))
        {
            brokers.Add(new NodeProcess(program, setup with { ByPropertiesFile = true, Settings = keys }));
            await program.PrepareAsync(brokers[^1].Setup, Cancellation);
        }

        brokers.ForEach(static broker => broker.Start());
        foreach (NodeProcess broker in brokers)
            await UntilRegisteredAsync(broker);
    }

    // A probe that produces would wait for ever where another broker leads its partition.
    private async Task UntilRegisteredAsync(NodeProcess broker)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
        deadline.CancelAfter(Processes.Limits.NodeStart);
        await using KafkaClient client = KafkaClient.Create(broker.Setup.Bootstrap);
        while (true)
        {
            Assert.True(broker.IsRunning, broker.Log);
            try
            {
                if ((await client.Admin.Cluster.DescribeAsync(deadline.Token)).Brokers.Count == brokers.Count)
                    return;
            }
            catch (KafkaException)
            {
                // It does not listen yet.
            }

            await Task.Delay(500, deadline.Token);
        }
    }

    private Process StartBank()
    {
        Process bank = Process.Start(ChildProcess.Describe(Environment.ProcessPath!, ["bank", Database, Addresses]))!;
        bank.OutputDataReceived += (_, line) => Note(line.Data);
        bank.ErrorDataReceived += (_, line) => Note(line.Data);
        bank.BeginOutputReadLine();
        bank.BeginErrorReadLine();
        return bank;
    }

    private void Note(string? line)
    {
        if (WorkerOrOutboxEvent().Match(line ?? "") is { Success: true } logged)
            Count($"log {logged.Groups[1].Value}");
        if (Environment.GetEnvironmentVariable("MOLDAU_BANK_LOG") is { } file && line is not null)
        {
            lock (counts)
                File.AppendAllLines(file, [line[..Math.Min(line.Length, 600)]]);
        }
    }

    private async Task HurtBankAsync()
    {
        int index = Random.Shared.Next(banks.Count);
        Process bank = banks[index];
        Assert.False(bank.HasExited, "an instance has exited by itself");
        if (Random.Shared.Next(3) == 0)
        {
            Count("kill -9 of an instance");
            bank.Kill();
            await bank.WaitForExitAsync(Cancellation);
            bank.Dispose();
            banks[index] = StartBank();
            return;
        }

        // Often for longer than the lease of the relay and the session of the workers.
        Count("SIGSTOP of an instance");
        UnixSignal.Suspend(bank);
        await PauseAsync(15);
        UnixSignal.Resume(bank);
    }

    private async Task HurtServerAsync()
    {
        NodeProcess broker = brokers[Random.Shared.Next(brokers.Count)];
        switch (Random.Shared.Next(3))
        {
            case 0:
                Count("crash of PostgreSQL");
                await postgres!.CrashAsync();
                await PauseAsync(3);
                await postgres.StartAsync();
                break;
            case 1:
                Count("kill -9 of a broker");
                await broker.KillAsync();
                await PauseAsync(5);
                broker.Start();
                await UntilRegisteredAsync(broker);
                break;
            default:
                // It carries out requests whose clients have given up, commits among them.
                Count("SIGSTOP of a broker");
                broker.Suspend();
                await PauseAsync(15);
                broker.Resume();
                break;
        }
    }
}
