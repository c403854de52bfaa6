using System.Diagnostics;
using System.Net;

namespace Moldau.Processes;

/// <summary>
/// Represents a node that runs as a process of its own. It can be stopped or killed, and started again on the same data. Not thread-safe.
/// The node is killed when the current process exits.
/// </summary>
public sealed class NodeProcess(NodeProgram program, NodeSetup setup) : IAsyncDisposable
{
    private readonly LogTail _log = new();
    private Process? _process;
    private long _startedAt;

    public NodeProgram Program { get; } = program;

    public NodeSetup Setup { get; } = setup;

    public IPEndPoint EndPoint { get; } = new(IPAddress.Loopback, setup.Port);

    /// <summary>Occurs for every output line of the node, on any thread.</summary>
    public event Action<string>? Said;

    public bool IsRunning => _process is { HasExited: false };

    /// <summary>Gets the process id of the running node.</summary>
    public int ProcessId => _process?.Id ?? throw new InvalidOperationException("the node is not running");

    /// <summary>Gets the last output lines of the node.</summary>
    public string Log => _log.Text;

    /// <summary>Gets the time since the last <see cref="Start"/>.</summary>
    public TimeSpan SinceStart => Stopwatch.GetElapsedTime(_startedAt);

    /// <summary>Prepares the folder, starts a node and waits until it acknowledges a record.</summary>
    public static async Task<NodeProcess> StartedAsync(NodeProgram program, NodeSetup setup, CancellationToken token)
    {
        var node = new NodeProcess(program, setup);
        await program.PrepareAsync(setup, token);
        node.Start();
        await node.ServingAsync(token);
        return node;
    }

    public void Start()
    {
        if (IsRunning)
            throw new InvalidOperationException("the node is running already");
        _process?.Dispose();
        _process = new Process { StartInfo = Program.Start(Setup), EnableRaisingEvents = true };
        _process.OutputDataReceived += (_, line) => Take(line.Data);
        _process.ErrorDataReceived += (_, line) => Take(line.Data);
        AppDomain.CurrentDomain.ProcessExit += EndWithOwner;
        _startedAt = Stopwatch.GetTimestamp();
        _process.Start();
        _process.StandardInput.Close();
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    /// <summary>Waits until the node acknowledges a record with acks=all.</summary>
    /// <exception cref="ProgramFailedException">The node exited or did not acknowledge a record within
    /// <see cref="Limits.NodeStart"/>.</exception>
    public Task ServingAsync(CancellationToken token) => ProbeAsync(TimeSpan.FromMilliseconds(50), token);

    /// <summary>Waits like <see cref="ServingAsync"/>, and returns the time since the start, to two milliseconds.</summary>
    public async Task<TimeSpan> TimeUntilServingAsync(CancellationToken token)
    {
        await ProbeAsync(TimeSpan.FromMilliseconds(2), token);
        return SinceStart;
    }

    /// <summary>Suspends the node with SIGSTOP. It can still be killed.</summary>
    public void Suspend() => UnixSignal.Suspend(_process ?? throw new InvalidOperationException("the node is not running"));

    /// <summary>Lets a suspended node go on with SIGCONT.</summary>
    public void Resume() => UnixSignal.Resume(_process ?? throw new InvalidOperationException("the node is not running"));

    /// <summary>Kills the node with SIGKILL.</summary>
    public async Task KillAsync()
    {
        if (_process == null)
            return;
        _process.Kill(entireProcessTree: false);
        await _process.WaitForExitAsync();
        AppDomain.CurrentDomain.ProcessExit -= EndWithOwner;
    }

    /// <summary>Stops the node with SIGTERM and waits for its exit.</summary>
    /// <returns>The exit code.</returns>
    /// <exception cref="ProgramFailedException">The node did not exit within <see cref="Limits.NodeStop"/> and was killed.</exception>
    public async Task<int> StopAsync()
    {
        if (_process == null)
            return 0;
        UnixSignal.Terminate(_process);
        using var deadline = new CancellationTokenSource(Limits.NodeStop);
        try
        {
            await _process.WaitForExitAsync(deadline.Token);
        }
        catch (OperationCanceledException)
        {
            await KillAsync();
            throw new ProgramFailedException($"{Program.Name} did not stop within {Limits.NodeStop} of SIGTERM:\n{Log}");
        }

        AppDomain.CurrentDomain.ProcessExit -= EndWithOwner;
        return _process.ExitCode;
    }

    /// <summary>Waits until the node exits without being stopped.</summary>
    /// <returns>The exit code.</returns>
    public async Task<int> EndedAsync(CancellationToken token)
    {
        if (_process == null)
            return 0;
        await _process.WaitForExitAsync(token);
        AppDomain.CurrentDomain.ProcessExit -= EndWithOwner;
        return _process.ExitCode;
    }

    public async ValueTask DisposeAsync()
    {
        if (IsRunning)
            await KillAsync();
        _process?.Dispose();
        _process = null;
    }

    private async Task ProbeAsync(TimeSpan interval, CancellationToken token)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(token);
        deadline.CancelAfter(Limits.NodeStart);
        using var probe = new WireProbe(EndPoint);
        using var pace = new PeriodicTimer(interval);
        try
        {
            while (!await probe.TryProduceAsync("moldau-probe", deadline.Token))
            {
                if (!IsRunning)
                    throw new ProgramFailedException(
                        $"{Program.Name} exited with code {_process?.ExitCode} before it acknowledged a record:\n{Log}"
                    );
                await pace.WaitForNextTickAsync(deadline.Token);
            }
        }
        catch (OperationCanceledException) when (!token.IsCancellationRequested)
        {
            throw new ProgramFailedException($"{Program.Name} did not acknowledge a record within {Limits.NodeStart}:\n{Log}");
        }
    }

    private void Take(string? line)
    {
        _log.Add(line);
        if (line != null)
            Said?.Invoke(line);
    }

    private void EndWithOwner(object? sender, EventArgs e)
    {
        if (IsRunning)
            _process!.Kill(entireProcessTree: true);
    }
}
