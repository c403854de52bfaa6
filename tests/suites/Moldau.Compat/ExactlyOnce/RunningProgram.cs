using System.Diagnostics;
using Moldau.Processes;

namespace Moldau.Compat.ExactlyOnce;

/// <summary>Represents a program that runs until it is stopped or killed, and can be started again. Not thread-safe.</summary>
/// <param name="start">The command.</param>
/// <param name="keepsInput">Whether the standard input stays open, for a program that ends with it.</param>
internal class RunningProgram(ProcessStartInfo start, bool keepsInput = false) : IAsyncDisposable
{
    private const int LogLines = 60;
    private readonly Queue<string> _log = new();
    private Process? _process;
    private bool _isWanted;

    /// <summary>Gets the last lines of the output.</summary>
    public string Log
    {
        get
        {
            lock (_log)
                return string.Join('\n', _log);
        }
    }

    /// <summary>Gets whether the program has ended although it was neither stopped nor killed.</summary>
    public bool HasFailed => _isWanted && _process is { HasExited: true };

    public void Start()
    {
        _process?.Dispose();
        _process = Process.Start(start) ?? throw new ProgramFailedException($"{start.FileName} did not start");
        _isWanted = true;
        _process.OutputDataReceived += (_, line) => Keep(line.Data);
        _process.ErrorDataReceived += (_, line) => Keep(line.Data);
        if (!keepsInput)
            _process.StandardInput.Close();
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    /// <summary>Stops the program with SIGTERM, and returns its exit code.</summary>
    public async Task<int> StopAsync(CancellationToken token)
    {
        _isWanted = false;
        UnixSignal.Terminate(_process!);
        await _process!.WaitForExitAsync(token);
        return _process.ExitCode;
    }

    /// <summary>Suspends the program with SIGSTOP.</summary>
    public void Suspend() => UnixSignal.Suspend(_process!);

    public void Resume() => UnixSignal.Resume(_process!);

    /// <summary>Kills the program with SIGKILL.</summary>
    public async Task KillAsync()
    {
        _isWanted = false;
        if (_process is not { HasExited: false })
            return;
        _process.Kill(entireProcessTree: true);
        await _process.WaitForExitAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await KillAsync();
        _process?.Dispose();
    }

    private void Keep(string? line)
    {
        if (line == null)
            return;
        lock (_log)
        {
            if (_log.Count == LogLines)
                _log.Dequeue();
            _log.Enqueue(line);
        }
    }
}
