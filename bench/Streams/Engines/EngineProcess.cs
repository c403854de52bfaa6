using System.Diagnostics;
using Moldau.Load.Compare.Brokers;
using Moldau.Processes;

namespace Moldau.Streams.Bench.Engines;

/// <summary>Represents a running query. It also ends with this process, whose end closes its standard input.</summary>
internal sealed class EngineProcess : IDisposable
{
    private readonly Process process;
    private readonly LogTail log = new();

    public EngineProcess(Engine engine, params string[] arguments)
    {
        process = new Process { StartInfo = ChildProcess.Describe(engine.Command[0], [.. engine.Command[1..], .. arguments]) };
        process.OutputDataReceived += (_, line) => log.Add(line.Data);
        process.ErrorDataReceived += (_, line) => log.Add(line.Data);
        process.Start();
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
    }

    public bool HasExited => process.HasExited;

    public string Log => log.Text;

    public TimeSpan ProcessorTime => ProcessTree.ProcessorTime(process.Id);

    public long PeakBytes => ProcessTree.PeakBytes(process.Id);

    /// <summary>Sends SIGKILL, and waits for the end.</summary>
    public void Dispose()
    {
        process.Kill();
        process.WaitForExit();
        process.Dispose();
    }
}
