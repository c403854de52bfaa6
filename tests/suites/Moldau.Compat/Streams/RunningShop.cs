using Moldau.Compat.Confluent;
using Moldau.Compat.ExactlyOnce;
using Moldau.Processes;

namespace Moldau.Compat.Streams;

/// <summary>Represents what earlier instances have left.</summary>
/// <param name="Folder">The folder that has their state directories.</param>
/// <param name="Windows">The number of windows whose input the cluster has.</param>
internal sealed record ShopHistory(string Folder, int Windows);

/// <summary>Represents two processes of examples/Sales, which get the orders of one window after the other. Not thread-safe.</summary>
internal sealed class RunningShop : IAsyncDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(4);
    private readonly TemporaryFolder _folder = new();
    private readonly string _bootstrap;
    private readonly CancellationToken _token;
    private readonly CancellationTokenSource _abort = new();
    private readonly RunningProgram[] _instances;
    private readonly ShopHistory _history;
    private readonly ShopLedger _ledger;
    private readonly Task _ordering;
    private volatile bool _isStopping;
    private int _kills;

    /// <summary>Starts both instances: of this build, or of another program.</summary>
    public RunningShop(
        ConfluentClient client,
        string bootstrap,
        CancellationToken token,
        string? program = null,
        ShopHistory? history = null
    )
    {
        (_bootstrap, _token) = (bootstrap, token);
        _history = history ?? new(_folder.Path, Windows: 0);
        _instances = [Describe(0, program), Describe(1, program)];
        Array.ForEach(_instances, static instance => instance.Start());
        _ledger = new ShopLedger(client, _history.Windows);
        _ordering = Task.Run(OrderAsync, token);
    }

    public void Start(int instance) => _instances[instance].Start();

    public Task KillAsync(int instance)
    {
        _kills++;
        return _instances[instance].KillAsync();
    }

    /// <summary>Kills both instances, and starts those of this build on their folders.</summary>
    public async Task UpgradeAsync()
    {
        await Task.WhenAll(KillAsync(0), KillAsync(1));
        for (int instance = 0; instance < _instances.Length; instance++)
        {
            await _instances[instance].DisposeAsync();
            _instances[instance] = Describe(instance, program: null);
            Start(instance);
        }
    }

    public void DeleteState(int instance)
    {
        // An instance that has just started may not have made it yet.
        if (Directory.Exists(StateOf(instance)))
            Directory.Delete(StateOf(instance), recursive: true);
    }

    /// <summary>Waits until a window that begins after this call is processed, and returns at a random moment of the next one.</summary>
    public async Task ProgressAsync(string state)
    {
        int goal = Math.Max(_ledger.Windows, _history.Windows) + 2;
        await UntilAsync(() => _ledger.Windows >= goal, state);
        await Task.Delay(Random.Shared.Next(500), _token);
    }

    /// <summary>Stops the orders and the instances, checks all results, and returns their numbers.</summary>
    public async Task<string> StopAndCheckAsync()
    {
        _isStopping = true;
        await UntilAsync(() => _ordering.IsCompleted, "the last window");
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(_token);
        deadline.CancelAfter(Patience);
        foreach (RunningProgram instance in _instances)
            Assert.True(await instance.StopAsync(deadline.Token) == 0, instance.Log);
        return $"{_kills} instances were killed; {await _ledger.CheckAsync(Patience, _token)}";
    }

    public async ValueTask DisposeAsync()
    {
        await _abort.CancelAsync();
        await _ordering.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        foreach (RunningProgram instance in _instances)
            await instance.DisposeAsync();
        _ledger.Dispose();
        _abort.Dispose();
        _folder.Dispose();
    }

    private string StateOf(int instance) => Path.Join(_history.Folder, $"state-{instance}");

    private RunningProgram Describe(int instance, string? program) =>
        new(
            ChildProcess.Describe(
                program
                    ?? Path.Combine(RepositoryFolder.Root, "examples", "Sales", "bin", RepositoryFolder.Configuration, "net11.0", "Sales"),
                [
                    $"--ConnectionStrings:kafka={_bootstrap}",
                    $"--Streams:StateDirectory={StateOf(instance)}",
                    $"--Streams:Threads={instance + 1}",
                    "--Streams:Standbys=1",
                    // So little that the stores write files all the time.
                    "--Streams:MemoryBytes=65536",
                    "--Kafka:session.timeout.ms=6000",
                    "--Kafka:heartbeat.interval.ms=500",
                    "--Kafka:transaction.timeout.ms=8000",
                    "--Logging:Console:FormatterName=simple",
                    "--Logging:Console:FormatterOptions:SingleLine=true",
                    "--Logging:Console:FormatterOptions:TimestampFormat=HH:mm:ss.f ",
                ]
            )
        );

    // Tells an instance that does not commit from a transaction that hangs, and from a reader of the test that is stuck.
    private async Task<string> DescribeClusterAsync()
    {
        string[][] commands =
        [
            ["group", "describe", "shop"],
            ["transaction", "list"],
            ["transaction", "find-hanging", "--idle", "1"],
            ["topic", "describe", ShopLedger.CustomerChangelog],
            ["topic", "describe", ShopLedger.RevenueChangelog],
        ];
        Finished[] answers = await Task.WhenAll(
            commands.Select(command =>
                ChildProcess.RunAsync(MoldauProgram.BuiltExecutable(), [.. command, "--bootstrap", _bootstrap], token: _token)
            )
        );
        return string.Join('\n', answers.Select(static answer => answer.Output + answer.Errors));
    }

    private async Task OrderAsync()
    {
        while (!_isStopping)
            await _ledger.PlayWindowAsync(_abort.Token);
    }

    private async Task UntilAsync(Func<bool> isReached, string state)
    {
        await Client.EventuallyAsync(
            () => Task.FromResult(isReached() || _ordering.IsFaulted || HasFailed()),
            static isOver => isOver,
            _token,
            Patience
        );
        if (HasFailed() || _ordering.IsFaulted || !isReached())
        {
            string reason = HasFailed() ? "an instance has ended" : _ordering.Exception?.InnerException?.ToString() ?? _ledger.Awaited;
            string logs = string.Join("\n\n", _instances.Select(static instance => instance.Log));
            Assert.Fail($"{state}: {reason}\n{await DescribeClusterAsync()}\n{logs}");
        }

        bool HasFailed() => _instances.Any(static instance => instance.HasFailed);
    }
}
