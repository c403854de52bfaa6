using System.Diagnostics;
using Moldau.Processes;

namespace Moldau.Compat.ExactlyOnce;

/// <summary>Represents a Java program that runs until it is stopped or killed, such as an instance of Kafka Streams. Not thread-safe.</summary>
internal sealed class JavaApplication : IAsyncDisposable
{
    private const int LogLines = 60;
    private readonly ProcessStartInfo _start;
    private readonly Queue<string> _log = new();
    private Process? _process;

    /// <summary>Initializes a program of Apache Kafka.</summary>
    /// <param name="peer">The installation.</param>
    /// <param name="classes">Further class path, or an empty string.</param>
    /// <param name="arguments">The tool or class, and its arguments.</param>
    public JavaApplication(KafkaPeer peer, string classes, params IEnumerable<string> arguments)
    {
        _start = peer.DescribeTool(arguments);
        _start.Environment["EXTRA_CP"] = classes;
        _start.Environment["JAVA_OPTS"] = JavaOptions.ForShortRun(isOfServer: false);
    }

    /// <summary>Initializes any other program, whose streams are redirected.</summary>
    public JavaApplication(ProcessStartInfo start) => _start = start;

    /// <summary>Gets the last lines of the output.</summary>
    public string Log
    {
        get
        {
            lock (_log)
                return string.Join('\n', _log);
        }
    }

    public void Start()
    {
        _process?.Dispose();
        _process = Process.Start(_start) ?? throw new ProgramFailedException($"{_start.FileName} did not start");
        _process.OutputDataReceived += (_, line) => Keep(line.Data);
        _process.ErrorDataReceived += (_, line) => Keep(line.Data);
        _process.StandardInput.Close();
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    public async Task KillAsync()
    {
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
