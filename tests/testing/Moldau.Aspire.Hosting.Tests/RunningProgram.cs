using System.Diagnostics;
using Moldau.Processes;

namespace Moldau.Aspire.Hosting.Tests;

/// <summary>Represents a program that runs until it is disposed.</summary>
internal sealed class RunningProgram : IDisposable
{
    private static readonly TimeSpan StartMax = TimeSpan.FromSeconds(60),
        Pause = TimeSpan.FromMilliseconds(50);

    private readonly Process process;
    private readonly HttpClient http = new();
    private string output = "";

    public RunningProgram(string file, IEnumerable<string> arguments)
    {
        process = new Process { StartInfo = ChildProcess.Describe(file, arguments) };
        process.OutputDataReceived += (_, line) => output += $"{line.Data}\n";
        process.ErrorDataReceived += (_, line) => output += $"{line.Data}\n";
        process.Start();
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
    }

    /// <summary>Waits until a page is served.</summary>
    public async Task WaitUntilOkAsync(Uri page, CancellationToken cancellation)
    {
        long begin = Stopwatch.GetTimestamp();
        while (!await IsOkAsync(page, cancellation))
        {
            Assert.False(process.HasExited || Stopwatch.GetElapsedTime(begin) > StartMax, $"{page} is not served\n{output}");
            await Task.Delay(Pause, cancellation);
        }
    }

    public void Dispose()
    {
        http.Dispose();
        process.Kill();
        process.WaitForExit();
        process.Dispose();
    }

    private async Task<bool> IsOkAsync(Uri page, CancellationToken cancellation)
    {
        try
        {
            using HttpResponseMessage response = await http.GetAsync(page, cancellation);
            return response.IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }
}
